"""Ordinary repositories: nothing goes unless the team removes it or lets a tag expire."""
import time

import caisson

from . import images, world
from .actor import Actor, operation


class Repository:
    def __init__(self, name):
        self.name, self.alias = name, None
        self.tags = {}  # Of images.
        self.images = {}  # Since when each has been there.
        self.ending = set()  # Tags that expire at any moment.
        self.deleted = []  # (tag, image, until when it can surely be restored)
        self.leased = None


class Team(Actor):
    def __init__(self, week, name, prefixes):
        super().__init__(week, f"team-{name}")
        self.prefixes, self.former_names = prefixes, []
        self.repositories = [Repository(f"{prefix}/{self.name}-{i}") for i, prefix in enumerate(prefixes * 2)]

    def settings(self, rng):
        wide = {"name": rng.choice(["**", "*/**", "apps/**", "dev/**"]), "max_bytes": 10**9}
        tight = {"name": "team/**", "max_bytes": rng.choice([3_000_000, 30_000_000]), "max_tags": 500}
        return {"quota": [wide, tight]} if "apps" in self.prefixes else {}

    def kept(self):
        return {(one.name, image.digest, since) for one in self.repositories for image, since in [*one.images.items()]}

    def some(self):
        return self.rng.choice(self.repositories)

    def some_tag(self, repository):
        tag = f"t{self.rng.randrange(10)}"
        return "latest" if tag in repository.ending else tag

    def put(self, repository, tag, image):
        """Returns False if the quota refused it."""
        answer = images.push(self.week, self.rng, repository.name, tag or image.digest, image)
        if answer.status != 201:
            assert answer.status == 403 and b"quota" in answer.body, (repository.name, tag, answer)
            if not answer.is_repeated or images.flaw(self.week, repository.name, tag or image.digest, [image.digest]):
                return False
        repository.images.setdefault(image, time.monotonic())
        if tag:
            repository.tags[tag] = image
        return True

    @operation(14)
    def push_image(self):
        repository = self.some()
        self.put(repository, self.some_tag(repository), images.image(self.week, self.rng))

    @operation(4)
    def push_index(self):
        repository = self.some()
        old = [image for image in repository.images if not image.children and not image.is_artifact]
        children = [images.image(self.week, self.rng), images.image(self.week, self.rng), *old[:1]]
        if all(self.put(repository, None, child) for child in children):
            self.put(repository, self.some_tag(repository), images.index(self.week, children))

    @operation(4)
    def push_referrer(self):
        if not (repository := self.some()).images:
            return False
        subject = self.rng.choice(list(repository.images))
        if self.put(repository, None, sbom := images.sbom(self.week, self.rng, subject)):
            answer = self.week.ask("GET", f"/v2/{repository.name}/referrers/{subject.digest}")
            assert sbom.digest.encode() in answer.body, (repository.name, sbom, answer)

    @operation(3)
    def copy_image(self):
        """One that another actor has, or had."""
        if (image := self.rng.choice(list(self.week.images.values())[-50:] or [None])) is None or image.children:
            return False
        repository = self.some()
        self.put(repository, self.some_tag(repository), image)

    @operation(6)
    def move_tag(self):
        if not (repository := self.some()).images:
            return False
        self.put(repository, self.some_tag(repository), self.rng.choice(list(repository.images)))

    @operation(22)
    def pull(self):
        if not (repository := self.some()).images:
            return False
        image = self.rng.choice(list(repository.images))
        names = [repository.name, repository.alias, repository.name.startswith("apps/") and "all" + repository.name[4:]]
        tags = [tag for tag, one in repository.tags.items() if one is image and tag not in repository.ending]
        images.pull(self.week, self.rng.choice([name for name in names if name]), [*tags, image.digest][0], image)

    def delete(self, repository, reference):
        answer = self.week.ask("DELETE", f"/v2/{repository.name}/manifests/{reference}")
        assert answer.status == 202 or answer.status == 404 and answer.is_repeated, (repository.name, reference, answer)

    @operation(5)
    def delete_tag(self):
        repository = self.some()
        if not (tags := sorted(set(repository.tags) - repository.ending)):
            return False
        tag = self.rng.choice(tags)
        repository.deleted.append((tag, repository.tags.pop(tag), 0))
        self.delete(repository, tag)

    @operation(15)
    def delete_image(self, repository=None):
        repository = repository or self.some()
        used = {repository.leased, *(child for image in repository.images for child in image.children)}
        if not (free := [image for image in repository.images if image not in used]):
            return False
        image = self.rng.choice(free)
        del repository.images[image]
        tags = [tag for tag, one in repository.tags.items() if one is image]
        repository.tags = {tag: one for tag, one in repository.tags.items() if one is not image}
        repository.ending -= set(tags)
        repository.deleted += [(tag, image, time.monotonic() + world.LEASE - 1) for tag in tags[:1]]
        self.delete(repository, image.digest)

    @operation(0.4)
    def delete_all(self):
        repository = self.some()
        while self.delete_image(repository) is not False:
            pass

    @operation(6)
    def undelete(self):
        if not (repository := self.some()).deleted:
            return False
        tag, image, until = repository.deleted.pop(self.rng.choice([-1, -1, 0]))
        if tag in repository.tags:
            return False
        answer = self.week.ask("POST", "/api/v1/undelete",
                               {"repository": repository.name, "tag": tag, "digest": image.digest})
        if answer.status == 200 or answer.is_repeated and tag in images.tags(self.week, repository.name):
            repository.tags[tag] = image
            for one in (image, *image.children):
                repository.images.setdefault(one, time.monotonic())
            images.pull(self.week, repository.name, tag, image)
        elif b"quota" not in answer.body:
            is_in_time = time.monotonic() < until and all(child in repository.images for child in image.children)
            assert not is_in_time and image not in repository.images, (repository.name, tag, image, answer)

    @operation(3)
    def expire_tag(self):
        """Its image stays for days, so that this can be undone."""
        repository = self.some()
        if not (tags := sorted(set(repository.tags) - repository.ending - {"latest"})) or repository.leased:
            return False
        repository.ending.add(tag := self.rng.choice(tags))
        self.week.api("PUT", "tag-ends", {"repository": repository.name, "tag": tag, "in": "2s"}, if_repeated=[404])

    @operation(2)
    def lease(self):
        if (repository := self.some()).leased:
            return self.end_lease(repository)
        if not repository.images or repository.ending:
            return False
        repository.leased = self.rng.choice(list(repository.images))
        self.week.api("PUT", "leases",
                      {"repository": repository.name, "digest": repository.leased.digest, "holder": "site"})

    def end_lease(self, repository):
        self.week.api("DELETE", f"leases?repository={repository.name}&digest={repository.leased.digest}&holder=site",
                      if_repeated=[404])
        repository.leased = None

    @operation(1.5)
    def rename(self):
        """Also to a name that another repository had. Right after it, every node must know both names."""
        if not (repository := self.some()).images:
            return False
        old, new = repository.name, f"{self.rng.choice(self.prefixes)}/{self.name}-n{self.n}"
        if self.former_names and self.rng.random() < 0.4:
            new = self.former_names.pop(0)
            self.week.ask("DELETE", f"/api/v1/aliases?name={new}")
            for other in self.repositories:
                other.alias = None if other.alias == new else other.alias
        alias = {"alias_for": "24h"} if self.rng.random() < 0.5 else {}
        had, repository.images = repository.images, {}  # A backup may find them under either name.
        answer = self.week.ask("POST", "/api/v1/renames", {"from": old, "to": new, **alias})
        if answer.status == 200 or answer.is_repeated and new in images.repositories(self.week):
            repository.name, repository.alias = new, old if alias else None
            self.former_names.append(old)
        else:
            # Other actors set holds, and a rename that meets one half way is refused as a whole.
            assert b"quota" in answer.body or b"just created or lifted" in answer.body, (old, new, answer)
        repository.images = dict.fromkeys(had, time.monotonic())
        for name in filter(None, (repository.name, repository.alias)):
            images.pull(self.week, name, (image := self.rng.choice(list(had))).digest, image)

    @operation(4)
    def compare_tags(self, repository=None, node=None):
        repository = repository or self.some()
        found = images.tags(self.week, repository.name, node)
        for tag in sorted(repository.ending - found):
            repository.ending.remove(tag)
            repository.deleted.append((tag, repository.tags.pop(tag), 0))
        assert found == set(repository.tags), (repository.name, found, repository.tags)

    def check(self, node):
        for one in self.repositories:
            caisson.wait_until(lambda: self.compare_tags(one, node) or not one.ending, 30, f"{one.ending} expire")
            for reference, image in [*one.tags.items(), *((image.digest, image) for image in one.images)]:
                images.pull(self.week, one.name, reference, image, node)
            assert images.listed(self.week, one.name)[1] <= {image.digest for image in one.images}, \
                f"{one.name} has an image that was deleted"

    def clear_up(self):
        for repository in self.repositories:
            if repository.leased:
                self.end_lease(repository)

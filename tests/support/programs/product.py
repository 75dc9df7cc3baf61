"""What the stand-ins of products.py have in common."""
import base64
import dataclasses
import datetime
import json
import re
import secrets
import time
import urllib.parse

from upstream import INDEX, Handler

CATALOG = "registry:catalog:*"


@dataclasses.dataclass
class Token:
    is_user: bool
    scopes: set  # Each with one action: "repository:shop/web:pull".
    until: float


def iso(seconds, zone="Z"):
    return datetime.datetime.fromtimestamp(seconds, datetime.timezone.utc).strftime("%Y-%m-%dT%H:%M:%S.%f")[:-3] + zone


def first_part(name):
    return name.split("/")[0]


def tags_of(repository, digest):
    return [tag for tag, tagged in repository.tags.items() if tagged == digest]


class Product(Handler):
    """A registry with a token service (distribution's docs/spec/auth/token.md). The products say what differs."""
    login = "moving:s3cret"
    realm, service = "/token", ""
    has_foreign_realm = False
    token_key, token_seconds = "token", None  # None: the answer has no expires_in.
    takes_basic = False     # The password also works without a token.
    is_private = False      # No repository is public.
    redirects = False       # Blobs are on another host.
    page_size, page_max = None, None  # Without n, and with it. None: everything.
    has_absolute_links = False
    routes = {}             # Its own API: names of methods, by patterns of paths.
    other_routes = {}       # The same on the other host.
    kind, name, query = "", "", {}  # Of the request.

    def read_path(self, path):
        self.query = dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(self.path).query, keep_blank_values=True))
        if re.fullmatch(self.realm, path) and self.is_cdn == self.has_foreign_realm:
            found = "token", "", ""
        elif self.route(path) or not (self.is_cdn or path.startswith("/v2/")):
            found = "api", "", path
        else:
            found = super().read_path(path)
        self.kind, self.name, _ = found
        return found

    def route(self, path):
        """Returns the method for a path of the product's API, and its arguments."""
        for pattern, method in (self.other_routes if self.is_cdn else self.routes).items():
            if found := re.fullmatch(pattern, path):
                return getattr(self, method), map(urllib.parse.unquote, found.groups())
        return None

    def serve_api(self, url):
        if url.path in self.hub.apis:
            super().serve_api(url)
        elif found := self.route(url.path):
            found[0](*found[1])
        else:
            self.say(404, "404 page not found\n")

    def open_repository(self, name):
        """For APIs that take the registry's tokens: returns the repository, or None if it has refused the request."""
        self.name = name
        if not self.is_logged_in(name):
            self.ask_for_login(name)
        elif name not in self.hub.repositories:
            self.refuse(404, "NAME_UNKNOWN")
        else:
            return self.hub.repositories[name]
        return None

    def say(self, status, body, **headers):
        """Answers with a text or with JSON."""
        is_text = isinstance(body, str)
        media_type = "application/json" if not is_text else "text/html" if body.startswith("<") else "text/plain"
        self.answer(status, (body if is_text else json.dumps(body)).encode(), Content_Type=media_type, **headers)

    def error(self, status, code, message, **headers):
        self.say(status, {"errors": [{"code": code, "message": message}]}, **headers)

    def has_cdn(self):
        return super().has_cdn() or (self.redirects and self.command == "GET")

    # --- logins ---

    def given(self, scheme):
        """Returns what follows the scheme in Authorization, or None."""
        given, _, value = (self.headers["Authorization"] or "").partition(" ")
        if given.lower() != scheme:
            return None
        return base64.b64decode(value).decode() if scheme == "basic" else value

    def has_password(self):
        return self.given("basic") == f"{self.hub.user}:{self.hub.password}"

    def token(self):
        token = self.hub.tokens.get(self.given("bearer"))
        return token if token is not None and time.monotonic() < token.until else None

    def is_public(self, name):
        return not self.is_private and name in self.hub.repositories and name not in self.hub.private

    def visible(self, is_user):
        return [name for name in sorted(self.hub.repositories) if is_user or self.is_public(name)]

    def scope(self):
        """Returns the scope that the request needs."""
        return {"catalog": CATALOG, "ping": ""}.get(self.kind, f"repository:{self.name}:pull")

    def grants(self, name, is_user):
        """name: of a repository; None for the catalog."""
        return is_user or self.is_public(name)

    def is_logged_in(self, _repository):
        token = self.token()
        if token is None:
            return self.takes_basic and self.has_password()
        return self.kind == "ping" or self.scope() in token.scopes

    def challenge(self, scope, realm=None):
        home = self.hub.other_url if self.has_foreign_realm else self.hub.url
        service = self.service or self.headers["Host"]
        return f'Bearer realm="{home}{realm or self.realm}",service="{service}"' + (scope and f',scope="{scope}"')

    def ask_for_login(self, _repository):
        # source: distribution's registry/auth/token/accesscontroller.go
        error = ',error="insufficient_scope"' if self.token() else ""
        self.error(401, "UNAUTHORIZED", "authentication required",
                   WWW_Authenticate=self.challenge(self.scope()) + error)

    def refuses_token(self, scopes):
        """Returns True if it has answered the request for a token with a refusal."""
        del scopes
        is_wrong = self.given("basic") is not None and not self.has_password()
        if is_wrong:
            self.error(401, "UNAUTHORIZED", "incorrect username or password")
        return is_wrong

    def serve_token(self, url):
        scopes = " ".join(urllib.parse.parse_qs(url.query).get("scope", [])).split()
        if self.refuses_token(scopes):
            return
        token = Token(self.has_password(), set(), time.monotonic() + self.hub.mood.token_seconds)
        for kind, name, actions in (scope.split(":", 2) for scope in scopes):
            if self.grants(name if kind == "repository" else None, token.is_user):
                token.scopes |= {f"{kind}:{name}:{action}" for action in actions.split(",")}
        text = secrets.token_hex(16)
        self.hub.tokens[text] = token
        self.say(200, {self.token_key: text, **({"expires_in": self.token_seconds} if self.token_seconds else {})})

    # --- lists ---

    def catalog(self):
        return sorted(self.hub.repositories)

    def tags(self, repository):
        return sorted(repository.tags)

    def after(self, names):
        """Returns the names from the requested page on, or None if it has refused the request."""
        return [name for name in names if name > self.query.get("last", "")]

    def cursor(self, name):
        return {"last": name}

    def link_path(self):
        return urllib.parse.urlsplit(self.path).path

    def serve_page(self, names, document):
        """document: makes the answer from the names on the page."""
        rest = self.after(names)
        if rest is None:
            return
        size = min(int(self.query.get("n") or self.page_size or 1 << 30), self.page_max or 1 << 30, self.hub.mood.page)
        headers = {}
        if len(rest) > size:
            query = urllib.parse.urlencode({**self.cursor(rest[size - 1]), "n": size})
            home = self.hub.url if self.has_absolute_links else ""
            headers["Link"] = f'<{home}{self.link_path()}?{query}>; rel="next"'
        self.say(200, document(rest[:size]), **headers)

    def serve_catalog(self, _url):
        if self.hub.mood.catalog != 200:
            self.refuse(self.hub.mood.catalog)
        else:
            self.serve_page(self.catalog(), lambda page: {"repositories": page})

    def serve_tags(self, repository, _url):
        self.serve_page(self.tags(repository), lambda page: {"name": self.name, "tags": page})

    def numbered(self, items, key, usual):
        """For APIs that count their pages of at most 100 items: returns the page, and the next one's URL or None."""
        size = min(int(self.query.get(key, usual)), 100, self.hub.mood.page)
        number = int(self.query.get("page", 1))
        query = urllib.parse.urlencode({**self.query, "page": number + 1})
        following = f"{urllib.parse.urlsplit(self.path).path}?{query}" if number * size < len(items) else None
        return items[(number - 1) * size:number * size], following

    def serve_numbered(self, items, key, usual, home="", **headers):
        page, following = self.numbered(items, key, usual)
        self.say(200, page, **headers, **({"Link": f'<{home}{following}>; rel="next"'} if following else {}))

    def serve_referrers(self, repository, digest):
        if self.hub.mood.referrers != 200 or digest in self.hub.unlisted:
            super().serve_referrers(repository, digest)
        elif not self.has_referrers:
            self.lack_referrers()
        else:
            index = {"schemaVersion": 2, "mediaType": INDEX, "manifests": self.hub.referrers_of(repository, digest)}
            self.answer(200, json.dumps(index).encode(), Content_Type=INDEX)

    def lack_referrers(self):
        self.say(404, "404 page not found\n")

"""Somebody who uses the registry all week, and knows what it must answer."""


def operation(weight):
    """Marks a method of an actor. It returns False if it cannot be done now, and asserts all that it learns."""
    def mark(method):
        method.weight = weight
        return method
    return mark


class Actor:
    pause = 0.03  # Seconds between operations.
    rests = True  # At night.
    tries_all = True  # The week lasts until each of its operations was done.

    def __init__(self, week, name):
        self.week, self.name, self.rng = week, name, week.random(name)
        self.n = 0  # Operations so far, for unique names.
        self.weights = {name: method.weight for name, method in vars(type(self)).items() if hasattr(method, "weight")}
        self.done = set()

    def untried(self):
        return [name for name in self.weights if name not in self.done and self.tries_all]

    def work(self):
        while not self.week.is_over.wait(self.pause):
            if self.rests:
                self.week.is_day.wait()
            # Rare operations come early once, so that a short week has all.
            choice = self.untried() if self.n % 3 == 2 and self.untried() else list(self.weights)
            name = self.rng.choices(choice, [self.weights[one] for one in choice])[0]
            self.n += 1
            if getattr(self, name)() is not False:
                self.done.add(name)
                self.week.counts[name] += 1

    def settings(self, rng):
        """Returns its documents for `caisson apply`, by kind. Is called from another thread."""
        return {}

    def kept(self):
        """Returns the images that must be in the registry, as (repository, digest, a mark that changes whenever they
        may have been away). Is called from another thread."""
        return set()

    def evidence(self):
        """Returns the digests of the blobs that receipts keep after all images have been deleted."""
        return set()

    def check(self, node):
        """At the end, on a healthy cluster: compares this node with the model."""

    def clear_up(self):
        """Ends whatever would keep its images from being deleted."""

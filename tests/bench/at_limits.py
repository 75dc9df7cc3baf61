"""What it costs to bring as much as docs/reference/limits.md allows, beside a tenth of it."""
import pathlib
import re
import statistics
import time

import caisson
import limits

MEASURED = ("bytes of a manifest", "layers of an image, or manifests in an index", "bytes of a pipeline's document",
            "images in one promotion", "freezes and quarantines in force", "quotas")


class Clock(limits.Sender):
    """Remembers how long the last request took."""
    seconds = 0.0

    def ask(self, *arguments, **more):
        begun = time.perf_counter()
        answer = super().ask(*arguments, **more)
        self.seconds = time.perf_counter() - begun
        return answer


def memory_mib(cluster, line):
    status = pathlib.Path(f"/proc/{cluster.pid(1)}/status").read_text()
    return int(re.search(rf"{line}:\s*(\d+)", status).group(1)) / 1024


def cost(what, amount, turns):
    """Median of the last request's time in ms, and the peak of memory in MiB above that at rest, on a new node."""
    cluster = caisson.Cluster(nodes=1, is_open=True)
    try:
        sender, times = Clock(cluster), []
        pathlib.Path(f"/proc/{cluster.pid(1)}/clear_refs").write_text("5")  # The peak begins anew.
        rest = memory_mib(cluster, "VmRSS")
        for turn in range(turns):
            # What stays until it is full is one step below the limit at first.
            answer = limits.SENDERS[what](sender, amount - turns + 1 + turn)
            assert answer.status < 300, answer
            times.append(sender.seconds * 1000)
        return statistics.median(times), memory_mib(cluster, "VmHWM") - rest
    finally:
        cluster.close()


def bench_limits(options, say):
    say("## Requests at the limits")
    say()
    say("One node. Each figure is for a request of that size, or for one that comes on top of it; memory is the peak "
        "above an idle node.")
    say()
    say("| what | a tenth: ms | MiB | at the limit: ms | MiB |")
    say("|---|---|---|---|---|")
    for what in MEASURED:
        most = limits.stated()[what]
        small, large = (cost(what, amount, options.turns) for amount in (most // 10, most))
        say(f"| {most:,} {what} | {small[0]:.1f} | {small[1]:.1f} | {large[0]:.1f} | {large[1]:.1f} |")
    say()

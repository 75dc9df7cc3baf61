"""A long turn of an event loop is visible, with its cause."""
import json
import re

import caisson
from metrics_format import parse_metrics

ROUTE = "PUT /v2/{name}/manifests/{reference}"


def test_a_long_turn_names_its_route(fresh_cluster):
    cluster = fresh_cluster(nodes=1, extra="log_level: debug\n")
    # A manifest is parsed after its body has arrived in many turns, so the route must be remembered until then.
    # This one stays below the limit of JSON values: a refusal before parsing is too quick for a long turn.
    manifest = json.loads(cluster.image("stall")[2]) | {"annotations": {f"a{i}": "" for i in range(40_000)}}
    line = rf"long turn: loop=(worker-\d+) ms=([\d.]+) cpu_ms=([\d.]+) cause={re.escape(ROUTE)}"

    def is_named():
        assert cluster.put_manifest(1, "secret/name", "one", json.dumps(manifest).encode()).status == 400
        return any(float(cpu) > 5 for _, _, cpu in re.findall(line, cluster.log(1)))

    # The cause is what took most of the elapsed time. If a busy machine suspends the thread while it reads from the
    # socket, that is rightly "other", so one request may not be enough.
    caisson.wait_until(is_named, 10, "the log names the route")
    loop, ms, cpu_ms = max(re.findall(line, cluster.log(1)), key=lambda found: float(found[1]))
    assert float(cpu_ms) <= float(ms)

    families = parse_metrics(cluster.call(1, "/metrics").body.decode())
    samples = families["caisson_loop_longest_turn_seconds"][1]
    longest = {re.fullmatch(r'\{loop="([^"]+)",cause="[^"]+"\}', labels)[1]: value for _, labels, value in samples}
    assert len(longest) == len(samples) and {"control", "worker-0"} <= set(longest)
    assert longest[loop] * 1000 >= float(ms) - 0.1 and "secret" not in str(samples)
    turns = {labels: value for name, labels, value in families["caisson_loop_turn_seconds"][1] if "le=" in labels}
    assert turns[f'{{loop="{loop}",le="+Inf"}}'] > turns[f'{{loop="{loop}",le="0.005"}}']

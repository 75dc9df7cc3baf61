"""HAProxy with the configuration of docs/install/load-balancers.md, on a machine of a network.Network."""
import contextlib
import pathlib
import re
import shlex
import shutil

import peers
import proxy_recipes
import rivals

BEHIND = " behind HAProxy"  # In the names of rows.


def certificate(directory, addresses):
    """One certificate for HAProxy and the servers. The manual's configuration expects its host name in theirs."""
    return rivals.certificate(directory, addresses, [proxy_recipes.HOST])


@contextlib.contextmanager
def haproxy(network, machine, tls, hosts, hosts_have_tls):
    """Yields a peers.Server that takes TLS connections. tls: from certificate(). hosts: up to three "address:port"."""
    program = rivals.need("haproxy", "haproxy")

    def configure(at, host, port):
        at = pathlib.Path(at)
        (at / "registry.pem").write_text("".join(path.read_text() for path in tls))
        shutil.copy(tls[0], at / "ca.crt")
        text = proxy_recipes.configuration_of("HAProxy", at, hosts)
        text = re.sub(r" *server .* 10\.0\.0\.\d:5000\n", "", text)  # zot is only one server.
        if not hosts_have_tls:
            text = re.sub(r"(default-server .*) ssl .*", r"\1", text)
        (at / "haproxy.cfg").write_text(proxy_recipes.replaced(text, "bind :443", f"bind {host}:{port}"))
    with peers.command(f"{shlex.quote(program)} -db -f {{dir}}/haproxy.cfg", network, "HAProxy", configure,
                       machine=machine) as server:
        yield server

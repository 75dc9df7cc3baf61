"""The command line trusts the CAs that SSL_CERT_FILE and SSL_CERT_DIR name. test_static.py has the places of each
system."""
import os
import shutil
import subprocess

import tls_node


def test_the_command_line_reads_the_variables_of_openssl(binary, run, tmp_path):
    """An import reaches its source in another way than a command reaches its server."""
    plain = {name: value for name, value in os.environ.items() if not name.startswith("SSL_CERT_")}
    with tls_node.running(tmp_path, binary) as node:
        url = f"https://127.0.0.1:{node.port}"
        (tmp_path / "cas").mkdir()
        shutil.copy(tmp_path / "certificate.pem", tmp_path / "cas")
        subprocess.run(["openssl", "rehash", tmp_path / "cas"], check=True)
        source = ("image", "import", url, "--into", "copy", "--server", url, "--ca-file", tmp_path / "certificate.pem")
        for words, code, said in ((("repo", "list", "--server", url), 0, ""), (source, 1, "shows no repository")):
            done = run(*words, env=plain)
            assert done.returncode != 0 and "certificate" in done.stderr, done
            for name, path in (("SSL_CERT_FILE", "certificate.pem"), ("SSL_CERT_DIR", "cas")):
                done = run(*words, env={**plain, name: str(tmp_path / path)})
                assert done.returncode == code and said in done.stderr, (name, done)
            done = run(*words, env={**plain, "SSL_CERT_FILE": str(tmp_path / "absent.pem")})
            assert done.returncode != 0 and "SSL_CERT_FILE does not point to a readable file" in done.stderr, done

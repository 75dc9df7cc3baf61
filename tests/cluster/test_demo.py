"""The commands that `scripts/demo --keep` prints last work as printed. scripts/test runs the demo itself."""
import os
import runpy
import subprocess

import caisson
import manual


def test_the_last_lines_log_in_push_and_stop(binary, tmp_path):
    instructions = runpy.run_path(str(caisson.ROOT / "scripts" / "demo-story"))["instructions"]
    cluster = caisson.Cluster()
    try:
        manual.layout(tmp_path / "layout", "demo")
        subprocess.run(["skopeo", "copy", f"oci:{tmp_path}/layout", f"oci:{cluster.dir}/image:image"], check=True,
                       capture_output=True, timeout=60)
        commands = [line for line in instructions(cluster).splitlines() if line.startswith("    ")]
        done = subprocess.run(["bash", "-ec", "\n".join(commands)], cwd=tmp_path, capture_output=True, text=True,
                              env={"PATH": os.defpath, "HOME": str(tmp_path), "XDG_RUNTIME_DIR": str(tmp_path)},
                              timeout=180)
        assert done.returncode == 0, done.stdout + done.stderr
        assert "dev/hello" in done.stdout
        assert not cluster.dir.exists()
    finally:
        cluster.close()

"""Files in the form in which people save them: with byte-order marks, Windows line ends, or in another encoding.
Each is read correctly, or the message names the cause."""
import codecs

import pytest

PASSWORD = "four wörds and a-dash"


@pytest.fixture
def ask(cluster, run, tmp_path):
    """ask(NAME, ARGUMENTS...): runs a command as the administrator."""
    secret = tmp_path / "admin"
    secret.write_text(cluster.admin[1] + "\n")

    def call(*arguments):
        return run(*arguments, "--server", cluster.url(1), "--user", cluster.admin[0], "--password-file", secret)
    return call


@pytest.mark.parametrize("name, content", [
    ("no-end", PASSWORD.encode()),
    ("unix", f"{PASSWORD}\n".encode()),
    ("windows", f"{PASSWORD}\r\n".encode()),
    ("notepad", codecs.BOM_UTF8 + f"{PASSWORD}\r\n\r\n".encode()),
    ("powershell", f"{PASSWORD}\r\n".encode("utf-16")),
    ("utf-16", codecs.BOM_UTF16_BE + PASSWORD.encode("utf-16-be")),
    ("lone-cr", f"{PASSWORD}\r\r".encode()),
])
def test_a_password_is_the_same_however_it_was_saved(cluster, run, ask, tmp_path, name, content):
    saved, plain = tmp_path / "saved", tmp_path / "plain"
    saved.write_bytes(content)
    plain.write_text(PASSWORD, encoding="utf-8")
    user = f"saved-{name}"
    added = ask("user", "create", user, "--new-password-file", saved, "--grant", "pull:dev/**")
    assert added.returncode == 0, added.stderr
    for file in (plain, saved):
        listed = run("pipeline", "list", "--server", cluster.url(2), "--user", user, "--password-file", file)
        assert listed.returncode == 0, listed.stderr


@pytest.mark.parametrize("name, content, words", [
    ("cut-off", PASSWORD.encode("utf-16")[:-1], "UTF-16"),
    ("no-mark", PASSWORD.encode("utf-16-le"), "lacks its byte-order mark"),
    ("utf-32", PASSWORD.encode("utf-32"), "UTF-32"),
    ("latin-1", PASSWORD.encode("latin-1"), "not UTF-8"),
    ("empty", b"", "1 to 12,288 bytes"),
    ("mark", codecs.BOM_UTF8 + b"\r\n", "1 to 12,288 bytes"),
    ("long", b"a" * 12289, "1 to 12,288 bytes"),
])
def test_a_password_that_cannot_be_read_names_the_cause(ask, tmp_path, name, content, words):
    saved = tmp_path / "saved"
    saved.write_bytes(content)
    refused = ask("user", "create", f"bad-{name}", "--new-password-file", saved)
    assert refused.returncode != 0 and words in refused.stderr, refused.stderr
    assert ask("user", "delete", f"bad-{name}").returncode != 0, "the user was made"


def planned(ask, folder, *more):
    """Returns the groups that the folder would add, and the result. Nothing is applied."""
    result = ask("config", "diff", "-f", folder, *more)
    return sorted(line.split()[2] for line in result.stdout.splitlines() if line.startswith("+ group ")), result


def write_groups(folder, files, encoding="utf-8"):
    for path, name in files.items():
        (folder / path).parent.mkdir(parents=True, exist_ok=True)
        (folder / path).write_text(f"kind: group\nname: saved-{name}\n", encoding=encoding)


def test_a_folder_of_settings_is_read_whole_and_the_rest_is_named(ask, tmp_path):
    folder = tmp_path / "settings"
    write_groups(folder, {"teams/deep/a.YAML": "a", "..2026/b.yml": "b", "c.yaml.txt": "no", ".old/d.yaml": "no",
                          ".github/ci.yml": "no", "../neighbour.yaml": "no"})
    write_groups(folder, {"wide.yaml": "c"}, "utf-16")
    (folder / "..data").symlink_to("..2026")  # As Kubernetes mounts a ConfigMap.
    (folder / "b.yml").symlink_to("..data/b.yml")
    (folder / "again.yaml").symlink_to("wide.yaml")
    (folder / "teams/loop").symlink_to("../..")
    (folder / "submodule").mkdir()
    (folder / "two.yaml").write_text("---\n{kind: group, name: saved-d}\n---\n---\n{kind: group, name: saved-e}\n")
    (folder / "comments.yaml").write_text("# kind: group\n")
    groups, result = planned(ask, folder)
    assert groups == [f"saved-{name}" for name in "abcde"], result.stderr
    named = sorted(line.split()[1].removeprefix(f"{folder}/") for line in result.stderr.splitlines())
    assert named == [".old", "c.yaml.txt", "comments.yaml", "submodule", "teams/loop"]


def test_files_of_other_programs_below_the_settings_do_no_harm(ask, tmp_path):
    folder = tmp_path / "settings"
    write_groups(folder, {"a.yaml": "a", "chart/b.yaml": "b"})
    (folder / "chart/pod.yaml").write_text("apiVersion: v1\nkind: Pod\n")
    (folder / "chart/templates").mkdir()
    (folder / "chart/Chart.yaml").write_text("name: web\n")
    (folder / "chart/templates/a.yaml").write_text("{{- if .Values.on }}\nkind: Pod\n{{- end }}\n")
    (folder / "result").symlink_to("not-built")
    groups, result = planned(ask, folder)
    assert groups == ["saved-a", "saved-b"] and result.stderr.count("is skipped") == 4, result.stderr
    for mistake in ("kind: group\nmembers: [\n", "kind: gruop\n"):
        (folder / "chart/b.yaml").write_text(mistake)
        assert planned(ask, folder, "--kind", "group")[1].returncode == 64
    # A link decides what password_file is relative to.
    (folder / "chart/b.yaml").write_text("{kind: directory, name: saved, password_file: absent}\n")
    (folder / "linked.yaml").symlink_to("chart/b.yaml")
    assert f"{folder}/absent" in planned(ask, folder)[1].stderr


def test_settings_that_cannot_be_read_stop_the_command(ask, tmp_path):
    folder = tmp_path / "settings"
    write_groups(folder, {"a.yaml": "a"})
    _, result = planned(ask, folder, "--kind", "group", "--kind", "qouta")
    assert result.returncode == 64 and "qouta" in result.stderr
    (folder / "b.yaml").write_text("{kind: Group, name: saved-b}\n")
    _, result = planned(ask, folder, "--kind", "group", "--prune")
    assert result.returncode == 64 and "b.yaml: " in result.stderr and "Group" in result.stderr
    (folder / "b.yaml").write_text("kind: pipeline\nname: shop\nkind: group\nname: saved-b\n")
    _, result = planned(ask, folder, "--kind", "group", "--prune")
    assert result.returncode == 64 and "b.yaml, line 3" in result.stderr
    (folder / "teams").symlink_to("not-mounted")
    _, result = planned(ask, folder, "--prune")
    assert result.returncode == 64 and "teams: No such file" in result.stderr


@pytest.mark.parametrize("end", ["\r\n", "\r"])
def test_a_refused_line_of_htpasswd_names_what_nobody_sees(ask, tmp_path, end):
    (tmp_path / "htpasswd").write_text(f"# users{end}ann\u200b:x{end}", encoding="utf-16")
    refused = ask("user", "import", "--htpasswd", tmp_path / "htpasswd")
    assert refused.returncode == 1, refused.stderr
    assert "line 2, column 4 has an invisible character (U+200B)" in refused.stderr, refused.stderr

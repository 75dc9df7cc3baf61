"""Decides which tests belong to CI, and which to the release check. scripts/run-tests runs these parts, and
scripts/check-parts fails if they leave out a test. Paths are relative to the root of the project."""
import dataclasses
import os
import pathlib
from collections.abc import Iterable, Sequence

CORES = int(os.environ.get("CAISSON_JOBS") or len(os.sched_getaffinity(0)))
PYTHON = "python3"  # scripts/test puts build/python/bin first in PATH.
MINUTES_MOST = 30  # For one part, on two slow cores, after the parts `programs` and `tools`.
ROOT = pathlib.Path(__file__).resolve().parents[1]

# The kinds of end-to-end tests, by their marks (tests/conftest.py).
SHORT_AND_SLOW = "not long and not alone and not interop"
SHORT = f"not slow and {SHORT_AND_SLOW}"
LONG = "(slow or long) and not alone and not interop"
ALONE = "alone and not interop"


@dataclasses.dataclass(frozen=True)
class Build:
    """Without targets, it builds everything. A failure ends the part."""
    preset: str
    targets: Sequence[str] = ()


@dataclasses.dataclass(frozen=True)
class Check:
    """A command that counts as one test."""
    name: str
    command: str


@dataclasses.dataclass(frozen=True)
class Together:
    """Steps that run side by side, one on each core."""
    steps: Sequence["Step"]


@dataclasses.dataclass(frozen=True)
class Ctest:
    """The test programs whose names match the first regular expression, but not the second."""
    preset: str
    pattern: str = "^unit/"
    without: str = "^$"


@dataclasses.dataclass(frozen=True)
class Pytest:
    """The end-to-end tests with these paths and marks, against nodes of the preset's build."""
    paths: Sequence[str]
    marks: str = ""
    preset: str = "release"
    workers: int = CORES + 2
    without: Sequence[str] = ()  # The beginnings of names.


Step = Build | Check | Together | Ctest | Pytest


@dataclasses.dataclass(frozen=True)
class Part:
    summary: str
    packages: str  # The option of scripts/setup.
    steps: Sequence[Step]


def find(pattern: str) -> dict[str, str]:
    """Returns the matching paths below tests/, by the file's name without its extension."""
    return {path.stem: str(path.relative_to(ROOT)) for path in sorted(ROOT.glob(f"tests/{pattern}"))}


UNIT_FILES = find("unit/*/*.c")
END_TO_END_FILES = find("nemesis/*/test_*.py") | find("released/test_*.py") | find("cluster/*/test_*.py")
FEATURES = sorted({path.split("/")[2] for path in [*UNIT_FILES.values(), *find("*/*/test_*.py").values()]})
# Each of these takes minutes, so a late start would leave the cores idle.
LONGEST_FILES = ("test_manual", "test_take_over", "test_page", "test_drill", "test_production", "test_upgrades")


def named(names: str) -> list[str]:
    """Returns pytest's paths for words such as `test_blobs` and `test_blobs::test_mounts`. An unknown name stays as
    it is, and scripts/check-parts reports it."""
    return [END_TO_END_FILES.get(file, file) + colons + test
            for file, colons, test in (name.partition("::") for name in names.split())]


def files_of(features: str) -> list[str]:
    """Returns the files with the end-to-end tests of these features."""
    names = sorted(END_TO_END_FILES, key=lambda name: name not in LONGEST_FILES)
    return [path for name in names if (path := END_TO_END_FILES[name]).split("/")[2] in features.split()]


NODES = ("caisson", "caisson-next")
END_TO_END = ("tests/nemesis", "tests/released", "tests/cluster")

# --- CI -------------------------------------------------------------------------------------------------------------

# A new user waits for a plain `scripts/test`, so it leaves these files to the part `variations`. They go through many
# cases or details of a feature whose main use other files test, or they check the project's own scripts and texts.
UNIT_VARIATIONS = """
    base_stream cli_drill_check node_blob_faults node_confirmation node_decision node_directory_lookups
    node_file_checks node_login_checks node_relay node_remote_blobs node_repair promotion_closure
    promotion_evidence_choice promotion_gate_decisions promotion_hostile promotion_releases_random promotion_years
    raft_power raft_surviving_state store_blob_scan store_record_size store_renames store_repository_properties
    store_snapshot store_virtuals""".split()
VARIATIONS = named("""
    test_account_names test_advice test_answers test_attached_reports
    test_backup_repair test_bad_input test_cli_access test_cli_cluster
    test_cli_company test_cli_failover test_cli_files test_cli_images test_cli_lists test_cli_login
    test_cli_conventions test_cli_output test_cli_pipelines test_cli_releases test_cli_rules test_cli_spellings
    test_command_line test_directory_settings test_distribution_errors test_distribution_uploads test_documents
    test_drill_standby test_drill_zone test_effects test_engine test_evidence_certificates test_first_start test_health
    test_import_complete test_import_files test_index_parts test_job_platforms test_join_secret test_keyless test_limits
    test_linked_promotions test_lists_folders test_local_admin test_long_entries test_manual_reference test_manual_text
    test_names test_nested_indexes test_open test_products test_promotion_files test_reasons test_release_stories
    test_remote_downloads test_remote_stages test_rollback_preview test_saved_files test_scan_blobs test_scan_intake
    test_scan_queue test_scan_search test_scan_tools test_setup_python test_sign_on_providers test_stage_diff
    test_stage_images test_startup test_tagging_habits test_team_files test_team_holds test_test_scripts test_tools
    test_trusted_root test_two_teams test_unused_features test_version_number test_visible test_warnings
    test_webhook_settings test_zone_status""")
UNIT_VARIATIONS_PATTERN = f"^unit/({'|'.join(UNIT_VARIATIONS)})$"

# These are the programs and tests of a plain `scripts/test`. Most of the end-to-end tests wait for timers.
SHORT_TARGETS = [*NODES, *(f"unit_{name}" for name in UNIT_FILES if name not in UNIT_VARIATIONS)]
UNIT_TESTS = Ctest("release", without=UNIT_VARIATIONS_PATTERN)
SHORT_TESTS = Pytest([path for path in END_TO_END_FILES.values() if path not in VARIATIONS], SHORT, workers=CORES + 3)

SOURCE_CHECKS = [
    Check("format, shell scripts, Python", "scripts/check-format"),
    Check("house rules", "scripts/check-style"),
    Check("includes go one way", "scripts/check-layers"),
    Check("old feature levels are only replayed", "scripts/check-levels"),
    Check("the scripts of the page", "scripts/check-page"),
    Check("only a release is marked as one", "scripts/check-release-mark"),
    Check("the seeded bugs still apply", "scripts/seeded-bugs --dry-run"),
]
CONFIGURE = Check("configure the release build", "cmake --preset release")
HARDENING = [Check(f"hardening of {program}", f"scripts/check-hardening {program}")
             for program in ("build/caisson", "build/caisson-credential-provider")]
LEVELS = sorted(int(path.parent.name) for path in ROOT.glob("tests/released/*/killed.tar.xz"))
STORED_SAMPLE = " ".join(f"test_stored::test_stored_data_answers_as_then_and_goes_on[{level}-killed.tar.xz]"
                         for level in LEVELS[:1] + LEVELS[-2:])
# These files feed nodes with foreign input, or end requests half way. Unit tests cover little of that.
FOR_SANITIZERS = named("""
    test_attachments test_bad_input test_blobs test_client_manifests test_content test_distribution
    test_distribution_errors test_distribution_uploads test_documents test_evidence test_headers test_issuers
    test_leadership test_remote_downloads test_requests_under_way test_scan_intake test_sessions test_stop test_tls
    test_tokens test_upstreams test_webhook""")
# One long test for each feature or promise that has no short one. Some faults do not work with sanitizers.
FAULT_SAMPLE = named("""
    test_nemesis::test_nemesis__seeds
    test_clocks
    test_data_states::test_states__every_command_names_it_and_its_advice_works[reverted]
    test_damaged_members::test_damage__of_a_member_is_healed_or_it_joins_again[snapshot]
    test_floods::test_connections_that_say_nothing_keep_nobody_out
    test_full_disk::test_full__everywhere_is_an_error_that_says_so_and_passes
    test_half_dead::test_an_upload_through_a_healthy_node_does_not_wait_for_a_hung_one
    test_push_steps::test_killed_and_wiped_right_after_the_201""")
# These need the failpoints of the sanitized build, or tools that a bare Debian lacks.
LONG_SAMPLE = named("""
    test_backup_bucket
    test_bucket_cold::test_a_byte_flipped_on_the_way_is_neither_served_nor_kept
    test_bucket_writer::test_each_blob_gets_one_object_also_while_a_holder_is_dead
    test_chart::test_chart__the_node_takes_its_configuration
    test_chart::test_chart__caisson_serves_the_package
    test_divergence::test_divergence__the_node_with_another_state_stops
    test_page::test_what_people_push_and_report_is_text""")

CI = {
    "lint": Part("linters, type checkers, and the links of the manual", "--clang", [
        CONFIGURE,
        Together([*SOURCE_CHECKS, Check("every test belongs to a part", "scripts/check-parts"),
                  Check("the workflow for GitHub", "scripts/check-workflow"),
                  Check("the Ansible playbook",
                        "env --chdir scripts/packaging/ansible LC_ALL=C.UTF-8 ansible-lint --nocolor"),
                  Check("the manual as a site", "scripts/manual"),
                  Check("headers stand alone", "scripts/check-headers")]),
        Pytest(named("test_manual_text::test_links_are_alive_also_when_installed"), workers=1),
        Check("clang-tidy and cppcheck on new code", "scripts/check-tidy --new")]),
    "variations": Part("the short tests that a plain scripts/test leaves out", "--tests", [
        Build("release", [*NODES, *(f"unit_{name}" for name in UNIT_VARIATIONS)]),
        Together([Pytest(VARIATIONS, SHORT), Ctest("release", UNIT_VARIATIONS_PATTERN)])]),
    "compatibility": Part("the interfaces and logs of all releases, the data of three, and the simulator", "--tests", [
        Build("release"),
        Pytest(named(f"{STORED_SAMPLE} test_interface test_replay")),
        Ctest("release", "^sim/(pinned|replay|world-1)$")]),
    "faults": Part("a sample of the tests in which disks, networks and clocks fail", "--tests", [
        Build("release", NODES), Pytest(FAULT_SAMPLE)]),
    "sanitized": Part("foreign input and a sample of the long tests, with sanitized nodes", "--clang", [
        Build("asan", [*NODES, "not_run"]),
        Pytest(FOR_SANITIZERS, SHORT, "asan"),
        Pytest(LONG_SAMPLE, preset="asan")]),
}

# --- the release check ----------------------------------------------------------------------------------------------

# Features share a part, so that the tests of one use the cores while those of another wait.
GROUPS = {"nodes": "nodes failover", "content": "registry storage backup remotes",
          "policy": "access gates promotions commands", "operation": "install monitoring server web"}
PROGRAMS = [Build("release"), Build("asan", NODES)]  # The sanitized build is also the one with failpoints.
# A test would prepare these itself, but that would slow down the tests beside it.
TOOLS = [*(Check(f"build the release {release}", f"tests/released/build-old {release}")
           for release in ("oldest", "level-6", "level-7", "level-10", "previous")),
         *(Check(f"prepare {tool}", f"{PYTHON} tests/support/programs/{tool}.py") for tool in ("samba", "go_tool"))]
PLAYBOOK = named("test_ansible")

LONG_PARTS = {
    "programs": Part("this machine's builds", "--long", [*PROGRAMS, *HARDENING]),
    "tools": Part("builds of earlier releases, and of other clients", "--long", TOOLS),
    "analysis": Part("clang-tidy and cppcheck on all files", "--clang", [
        CONFIGURE, Check("clang-tidy and cppcheck", "scripts/check-tidy")]),
    "released": Part("the data of all releases", "--tests", [Build("release"), Pytest(["tests/released"])]),
    **{f"long-{group}": Part(f"the slow and long tests of: {features}", "--long", [
        *PROGRAMS, *TOOLS, Pytest(files_of(features), LONG, without=PLAYBOOK)]) for group, features in GROUPS.items()},
    "playbook": Part("the Ansible playbook, on machines with systemd", "--long", [
        Build("release"), *TOOLS, Pytest(PLAYBOOK, LONG, workers=1)]),
    "alone": Part("the tests with tight time limits", "--long", [*PROGRAMS, Pytest(END_TO_END, ALONE, workers=1)]),
    "simulator": Part("all seeds of the simulator and of random teams, and the seeded bugs", "--clang", [
        Build("release"), Ctest("release", "^sim/"),
        Check("the source of libraft", "scripts/unpack-libraft --source"),
        Build("clang", ["sim_world_checked"]),
        Together([Check(f"the simulator with libraft's assertions and sanitizers: {seeds}",
                        f"build/clang/tests/sim_world_checked {seeds}")
                  for seeds in ("--pinned", "--seeds 1 250", "--seeds 251 250")]),
        Check("random teams keep the invariants of channels",
              "scripts/in-memory env CAISSON_TEAMS=2000 build/tests/unit_promotion_channels_random"),
        Check("seeded bugs are caught", f"scripts/in-memory scripts/seeded-bugs --jobs {CORES}")]),
    "sanitized-units": Part("the unit tests with sanitizers", "--clang", [Build("asan"), Ctest("asan", ".")]),
    "fuzz": Part("every fuzz target", "--clang", [
        Build("fuzz", ["fuzz"]), Check("fuzz every target", "scripts/fuzz 4")]),
    "package": Part("the Debian package on Debian 12 and 13", "--long", [
        Build("release", NODES),
        Check("the program and its package on Debian 13", "scripts/check-debian-13"),
        Check("the Debian package: install, upgrade, remove, purge", "scripts/check-package")]),
}


def sanitized(subject: str, paths: Sequence[str], without: Sequence[str] = ()) -> Part:
    return Part(f"the short and slow tests with sanitized nodes: {subject}", "--clang", [
        Build("release", NODES), Build("asan", NODES), Pytest(paths, SHORT_AND_SLOW, "asan", CORES + 1, without)])


SANITIZED_PARTS = {
    "sanitized-input": sanitized("foreign input", FOR_SANITIZERS),
    **{f"sanitized-{group}": sanitized(f"the rest of {features}", files_of(features), FOR_SANITIZERS)
       for group, features in GROUPS.items()},
    "threads": Part("ThreadSanitizer, in unit tests and in whole nodes", "--clang", [
        Build("tsan"), Ctest("tsan"), Pytest(FOR_SANITIZERS, SHORT_AND_SLOW, "tsan", CORES + 1)]),
}


def interop(summary: str, paths: Sequence[str], without: Sequence[str] = ()) -> Part:
    return Part(summary, "--long", [Build("release", NODES), Pytest(paths, "interop", workers=CORES, without=without)])


FLUX, JOBS = named("test_kubernetes::TestFlux"), named("test_kubernetes::TestJobs")
INTEROP_PARTS = {
    "interop-access": interop("real directories and identity providers", files_of("access")),
    "interop-clients": interop("container engines and other clients", files_of("registry")),
    "interop-tools": interop("scanners, signing tools, proxies, Firefox and CI runners",
                             files_of("gates server web") + named("test_ci_runners")),
    "interop-container": interop("the demo and the image's build in podman", named("test_engine")),
    "interop-packages": interop("the packages and the image, also for arm64", named("test_packages")),
    "interop-static": interop("the static programs", named("test_static test_manual")),
    "interop-kubernetes": interop("the chart and the manifests", named("test_kubernetes"), FLUX + JOBS),
    "interop-jobs": interop("the chart's jobs in Kubernetes", JOBS),
    "interop-flux": interop("Flux in Kubernetes", FLUX),
}

RELEASE = LONG_PARTS | SANITIZED_PARTS | INTEROP_PARTS
PARTS = CI | RELEASE
# The parts that each option of scripts/test runs.
RUNS: dict[str, Iterable[str]] = {
    "--release": RELEASE, "--long": ["lint", "variations", *LONG_PARTS, "sanitized-input"],
    "--sanitized": SANITIZED_PARTS, "--interop": INTEROP_PARTS}

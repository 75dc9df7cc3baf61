"""The section `directory` of scripts/bench: logins of people of a company's directory (Debian's slapd), beside
ldapsearch as it does the same steps, and beside people that the cluster has itself."""
import base64
import http.client
import statistics
import time

import caisson
import ldap_server
import rivals
import slapd

PEOPLE, TEAM, LOGINS = 20_000, 50, 40


def fill(server):
    """Everybody is in a team of TEAM, and all teams are in the group developers."""
    teams = range(PEOPLE // TEAM)
    server.change("\n".join(
        slapd.group(f"team-{team}", *(f"uid=user{number:05},{slapd.PEOPLE}"
                                      for number in range(team * TEAM, (team + 1) * TEAM))) for team in teams))
    server.change(f"dn: cn=developers,{slapd.GROUPS}\nchangetype: modify\nadd: member\n" + "".join(
        f"member: cn=team-{team},{slapd.GROUPS}\n" for team in teams))


def set_up(cluster, server):
    settings = {"url": server.url, "user": server.reader[0], "password": server.reader[1], "ca": server.ca.read_text()}
    group = {"outside": [f"corp:cn=developers,{slapd.GROUPS}"],
             "bindings": [{"repositories": "dev/**", "actions": ["pull"]}]}
    for path, body in (("directories/corp", settings), ("groups/developers", group)):
        answer = cluster.call(1, f"/api/v1/{path}", "PUT", body)
        assert answer.status == 200, answer


def log_in(cluster, name, password):
    """Milliseconds, on a connection of its own."""
    header = "Basic " + base64.b64encode(f"{name}:{password}".encode()).decode()
    begun = time.perf_counter()
    connection = http.client.HTTPConnection("127.0.0.1", cluster.base_port + 1, timeout=60)
    connection.request("GET", "/v2/", headers={"Authorization": header})
    answer = connection.getresponse()
    answer.read()
    took = (time.perf_counter() - begun) * 1000
    connection.close()
    assert answer.status == 200, answer.status
    return took


def search(server, number):
    """Milliseconds: the person, their groups, the groups of those, and then the password."""
    person = f"uid=user{number:05},{slapd.PEOPLE}"
    team = f"cn=team-{number // TEAM},{slapd.GROUPS}"
    filters = server.directory / "filters"
    filters.write_text(f"uid=user{number:05}\nmember={person}\nmember={team}\nmember=cn=developers,{slapd.GROUPS}\n")
    begun = time.perf_counter()
    found = server.ldap("ldapsearch", "-LLL", "-b", slapd.BASE, "-f", str(filters), "(%s)", "uid", login=server.reader)
    right = server.ldap("ldapsearch", "-LLL", "-b", person, "-s", "base", "1.1",
                        login=(person, f"user{number:05}-secret"))
    took = (time.perf_counter() - begun) * 1000
    assert found.stdout.count("dn: ") == 3 and right.returncode in (0, 32), (found, right)
    return took


def measure(cluster, server):
    """{what: milliseconds of each login}"""
    times = {"first": [], "ldapsearch": [], "again": [], "own": []}
    for number in range(LOGINS + 1):
        login = (f"user{number * TEAM + 7:05}", f"user{number * TEAM + 7:05}-secret")
        times["first"].append(log_in(cluster, *login))
        times["ldapsearch"].append(search(server, number * TEAM + 7))
        times["again"].append(log_in(cluster, *login))
        times["own"].append(log_in(cluster, *cluster.admin))
    return {what: took[1:] for what, took in times.items()}  # The first of each warms up.


def bench_directory(options, say):
    say("## LDAP logins")
    say()
    try:
        server = slapd.Slapd(people=PEOPLE)
    except ldap_server.CannotRun as why:
        raise rivals.Missing(why) from why
    with server:
        fill(server)
        cluster = caisson.Cluster(extra="access_networks: [127.0.0.0/8]\n")
        try:
            set_up(cluster, server)
            times = measure(cluster, server)
        finally:
            cluster.close()
    say(f"{PEOPLE:,} people in slapd, each in a team, and all teams in one group; {LOGINS} log in one after the "
        f"other, alternating with two runs of ldapsearch that do the same steps; {options.busy()}.")
    say()
    say("| ms | median | slowest |")
    say("|---|---|---|")
    for what, label in (("first", "first login"), ("ldapsearch", "ldapsearch: person, groups, password"),
                        ("again", "the same login again"), ("own", "login of a user of the cluster, again")):
        say(f"| {label} | {statistics.median(times[what]):.1f} | {max(times[what]):.1f} |")
    say()

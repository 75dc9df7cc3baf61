# The environment of the recipes: the cluster of machines.sh at https://registry.example, a pipeline, its users, and a
# folder with a program to build. `ci SYSTEM FILE ...` runs a recipe like that system (jobs.py). For the sandbox of
# manual.py.
# shellcheck shell=bash
checkout=$PWD
export PORT=443
# Jobs have no caisson but the one that they download. Unless the test names a static build, the nodes serve the
# sandbox's wrapper, which records exit codes.
served=/tmp/cli/caisson-linux-$(dpkg --print-architecture)
install -D "${CAISSON_STATIC:-$(command -v caisson)}" "$served"
settings+=$'\ncli_dir: /tmp/cli'
# shellcheck source=tests/manual/machines/machines.sh
. tests/manual/machines/machines.sh
machines=$PWD
printf '10.0.0.%d registry.example\n' 1 2 3 >hosts
mount --bind hosts /etc/hosts
export SSL_CERT_FILE=$CAISSON_CA_FILE CURL_CA_BUNDLE=$CAISSON_CA_FILE

for user in ci alice; do
    openssl rand -hex 12 >"$user.pw"
done
caisson user create ci --new-password-file ci.pw --grant 'pull,push:dev/**' --grant 'pull,push:test/**'
caisson user create alice --new-password-file alice.pw --grant 'pull,approve:prod/**'
caisson apply -f - <<END
kind: pipeline
name: shop
forward_only: true
stages:
- {name: dev, repositories: "dev/shop/*", write: open}
- name: test
  repositories: "test/shop/*"
  write: promotion-only
  from: dev
  tags: {version: semver}
  gates:
  - {id: e2e, type: status, contexts: [{name: e2e, reporters: [ci, web-ci]}]}
- name: prod
  repositories: "prod/shop/*"
  write: promotion-only
  from: test
  tags: {version: semver, channels: [stable]}
  channel: stable
  gates:
  - {id: later, type: version}
  - {id: release, type: approvals, rules: [{users: [alice], min: 1}]}
END

# shellcheck source=tests/manual/machines/runner.sh
. "$checkout/tests/manual/machines/runner.sh"

# The CI system signs a token for each job with the key in jwks.json.
sign_tokens() { # ISSUER CLAIM=VALUE...
    export CAISSON_ID_TOKEN
    CAISSON_ID_TOKEN=$(PYTHONPATH=$checkout/tests/support/cluster python3 - "$@" <<'END'
import json
import pathlib
import sys
import time
from tokens import Key
key, now = Key(pathlib.Path(), "job"), int(time.time())
pathlib.Path("jwks.json").write_text(json.dumps({"keys": [key.public()]}), encoding="utf-8")
print(key.token({"iss": sys.argv[1], "aud": "registry.example", "sub": "job", "iat": now, "exp": now + 3600,
                 **dict(word.split("=", 1) for word in sys.argv[2:])}))
END
    )
}

# From now on, new issuers get the keys of sign_tokens, so that no node asks the real service for them.
own_keys() {
    # shellcheck disable=SC2317 # The pages call it.
    caisson() {
        [[ "$1 ${2:-}" != "issuer create" || $* == *--jwks-file* ]] || set -- "$@" --jwks-file jwks.json
        command caisson "$@"
    }
}

# If the nodes lack the command line, the job must fail with curl's code, and install nothing. Call it before other jobs.
fails_without_download() { # COMMAND...
    mv "$served" "$served.away"
    fails 22 "$@"
    mv "$served.away" "$served"
    [[ -z $(find "$machines" "$HOME" -name caisson -type f) ]]
}

check() { # SCHEMA FILE
    python3 -m check_jsonschema --builtin-schema "vendor.$1" "$2"
}

digest() { # REPOSITORY:TAG
    skopeo inspect --creds "admin:$(<"$machines/admin.pw")" --format '{{.Digest}}' "docker://registry.example/$1" ||
        return 1 # For a missing image, skopeo's own code differs between releases.
}

fails() { # CODE COMMAND...
    local code=0
    "${@:2}" || code=$?
    ((code == $1)) || {
        echo "$* ended with $code"
        return 1
    }
}

has_revision() { # REPOSITORY:TAG COMMIT
    skopeo inspect --creds "admin:$(<"$machines/admin.pw")" "docker://registry.example/$1" |
        jq -e --arg commit "$2" '.Labels["org.opencontainers.image.revision"] == $commit'
}

# `JOB NUMBER ATTEMPT` must release the version 1.NUMBER.0 to test. Each attempt has other content to build.
repeats_safely() { # JOB
    local first before
    "$1" 7 1
    first=$(digest test/shop/web:1.7.0)
    echo second >release
    "$1" 7 2
    [[ $(digest dev/shop/web:1.7.0) == "$first" ]]
    "$1" 8 1
    caisson rollback test/shop/web:1.8.0 --reason 'corrupts invoices' --wait 1m
    before=$(caisson stage history test -o json)
    echo third >release
    fails 4 "$1" 8 2
    [[ $(caisson stage history test -o json) == "$before" ]]
    [[ $(caisson tag list dev/shop/web -q | wc -l) == 2 ]]
}

approve_all() {
    caisson promotion list --state open -q | while read -r id; do
        caisson approve "$id" --user alice --password-file "$machines/alice.pw"
    done
}

# Prints the images that a kustomize overlay would run; without kubectl, those that its settings name.
deployed() { # DIRECTORY
    if command -v kubectl >/dev/null; then
        kubectl kustomize "$1" | sed -n 's/.*image: //p'
    else
        python3 - "$1/kustomization.yaml" <<'END'
import sys
from ruamel.yaml import YAML
settings = YAML(typ="safe", pure=True).load(open(sys.argv[1], encoding="utf-8"))
assert set(settings) == {"resources", "images"}, settings
for image in settings["images"]:
    assert set(image) == {"name", "newName", "digest"}, image
    print(f"{image['newName']}@{image['digest']}")
END
    fi
}

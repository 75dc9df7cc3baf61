# A CI runner in the present directory, and a folder with a program to build. For ci.sh and production.sh, which set
# `checkout` and `machines`.
# shellcheck shell=bash disable=SC2154
job_path=$(tr : '\n' <<<"$PATH" | while read -r place; do [[ -e $place/caisson ]] || echo "$place"; done | paste -sd:)
export BUILDAH_ISOLATION=chroot CONTAINERS_STORAGE_CONF=$PWD/storage.conf
printf '[storage]\ndriver = "vfs"\ngraphroot = "%s/root"\nrunroot = "%s/run"\n' "$PWD" "$PWD" >storage.conf

mkdir -p work
cd work || exit
printf 'FROM scratch\nCOPY release /\n' >Containerfile
echo first >release
printf '#!/bin/sh\n! grep -q broken release\n' >run-e2e
printf '#!/bin/sh\n! grep -q faulty release\n' >run-smoke
chmod +x run-e2e run-smoke

# Checks out that commit of a history without branches, and prints its ID. The commits have no files.
check_out() { # NUMBER
    local number parent=()
    git init -q
    for ((number = 1; number <= $1; number++)); do
        parent=(-p "$(GIT_AUTHOR_DATE=2026-01-01T00:00Z GIT_COMMITTER_DATE=2026-01-01T00:00Z \
            git -c user.name=ci -c user.email=ci@example.com commit-tree -m "$number" "${parent[@]}" \
            "$(git mktree </dev/null)")")
    done
    git update-ref HEAD "${parent[1]}"
    echo "${parent[1]}"
}

# All jobs run as one user of one runner. However a job ends, it must leave no login behind. Recipes do not clean the
# user's directories, so this also shows that a parallel job would have found no login there.
runner=$machines/runner
mkdir -p "$runner"/{home,run,tmp}
ci() {
    local code=0
    env -u REGISTRY_AUTH_FILE -u DOCKER_CONFIG -u XDG_STATE_HOME CAISSON_USER= CAISSON_PASSWORD= CAISSON_URL= \
        HOME="$runner/home" XDG_RUNTIME_DIR="$runner/run" TMPDIR="$runner/tmp" PATH="$job_path" \
        python3 "$checkout/tests/support/cluster/jobs.py" "$@" || code=$?
    if grep -rlE --include='*.json' '"(auth|password)"' "$machines" ${JOBS_ROOT:+"$JOBS_ROOT"}; then
        echo "the job left its login in these files"
        return 99
    fi
    return "$code"
}

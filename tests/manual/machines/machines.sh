# Three machines of a company, as docs/install/tls.md and docs/install/load-balancers.md assume them: 10.0.0.1 to 10.0.0.3 run a cluster
# whose nodes speak TLS with a certificate of the company's CA for registry.example, at PORT (5000). For the sandbox
# of manual.py.
# shellcheck shell=bash
port=${PORT:-5000}
mkdir -p /tmp/machines
cd /tmp/machines || exit
for i in 1 2 3; do ip address add "10.0.0.$i/32" dev lo; done

openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30 -subj "/CN=Example CA" \
    -addext keyUsage=critical,keyCertSign,cRLSign -keyout ca.key -out ca.crt 2>/dev/null
openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj "/CN=registry.example" \
    -keyout registry.key -out registry.csr 2>/dev/null
openssl x509 -req -in registry.csr -CA ca.crt -CAkey ca.key -days 30 -out registry.crt \
    -extfile <(echo "subjectAltName=DNS:registry.example") 2>/dev/null
chmod 600 registry.key

start_machine() { # NUMBER; more lines for its configuration in $settings
    cat >"$1.yaml" <<END
data_dir: /tmp/machines/$1
listen: 10.0.0.$1:$port
tls: {certificate: /tmp/machines/registry.crt, key: /tmp/machines/registry.key}
${settings:-}
END
    start_node "$PWD/$1.log" caisson serve --config "$1.yaml" >"$1.pid"
    for _ in {1..600}; do
        ! curl -sf --cacert ca.crt --resolve "registry.example:$port:10.0.0.$1" "https://registry.example:$port/readyz" \
            >/dev/null || return 0
        sleep 0.1
    done
    tail "$1.log"
    return 1
}

stop_machine() { # NUMBER
    signal_node KILL "$(<"$1.pid")"
}

addresses() { # MACHINE
    echo --listen "10.0.0.$1:$port" --raft-listen "10.0.0.$1:5100" --data-listen "10.0.0.$1:5200"
}

# shellcheck disable=SC2046
caisson cluster init --data-dir 1 --name node-1 $(addresses 1) >made
sed -n 's/^Join token: *//p' made >token
sed -n 's/^Admin password: *//p' made >admin.pw
start_machine 1
for i in 2 3; do
    # shellcheck disable=SC2046
    caisson cluster join --data-dir "$i" --name "node-$i" --token-file token --peer 10.0.0.1:5200 $(addresses "$i")
    start_machine "$i"
done
export CAISSON_USER=admin CAISSON_PASSWORD CAISSON_URL="https://registry.example:$port" CAISSON_CA_FILE=$PWD/ca.crt
CAISSON_PASSWORD=$(<admin.pw)

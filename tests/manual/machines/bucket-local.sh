# shellcheck shell=bash disable=SC1091,SC2034
# For the steps of the manual: starts Garage with the bucket "registry", and a cluster whose nodes have a key for it.
# The steps define the function `garage`, which runs the program with /tmp/garage.toml.
key=GK0123456789ab0123456789ab secret=$(printf '5e%.0s' {1..32})
cat >/tmp/garage.toml <<END
metadata_dir = "/tmp/garage/meta"
data_dir = "/tmp/garage/data"
replication_factor = 1
rpc_secret = "$secret"
rpc_bind_addr = "127.0.0.1:3901"
rpc_public_addr = "127.0.0.1:3901"
[s3_api]
s3_region = "us-east-1"
api_bind_addr = "127.0.0.1:3900"
END
garage server >/tmp/garage.log 2>&1 &
until garage status >/dev/null 2>&1; do kill -0 $!; sleep 0.1; done
garage layout assign -z z -c 1G "$(garage node id -q | cut -d@ -f1)"
garage layout apply --version 1
garage key import --yes -n manual "$key" "$secret"
garage bucket create registry
garage bucket allow --read --write --owner registry --key manual
URL=http://127.0.0.1:3900
NEWURL=http://localhost:3900
(umask 077 && echo "$key:$secret" >/tmp/bucket-key)
printf 'bucket_credentials: /tmp/bucket-key\nbucket_networks: [127.0.0.0/8]\nbucket_cache: 1\n' >/tmp/standby.yaml
scripts/cluster start --config-extra /tmp/standby.yaml
. /tmp/caisson-cluster/cluster.env
export CAISSON_URL=http://127.0.0.1:5001 CAISSON_USER=$CAISSON_ADMIN_USER CAISSON_PASSWORD=$CAISSON_ADMIN_PASSWORD
until curl -sf "$CAISSON_URL/metrics" >/tmp/metrics &&
    awk '$1 == "caisson_feature_level" && $2 >= 7 { is_ready = 1 } END { exit !is_ready }' /tmp/metrics; do
    sleep 0.1
done

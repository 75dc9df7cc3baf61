# A local cluster with a logged-in administrator and two images in dev/, as pages of the manual assume it. For the
# sandbox of manual.py.
# shellcheck shell=bash
scripts/cluster start
# shellcheck disable=SC1091
. /tmp/caisson-cluster/cluster.env
export CAISSON_URL=http://127.0.0.1:5001 CAISSON_USER=$CAISSON_ADMIN_USER CAISSON_PASSWORD=$CAISSON_ADMIN_PASSWORD
skopeo login --tls-verify=false --username "$CAISSON_USER" --password "$CAISSON_PASSWORD" 127.0.0.1:5001
for image in web:1.4.2 api:2.0.1; do
    skopeo copy -q --dest-tls-verify=false docker://nginx:1.27 "docker://127.0.0.1:5001/dev/shop/$image"
done
# shellcheck disable=SC2034 # The pages use it.
DIGEST=$(skopeo inspect --tls-verify=false --format '{{.Digest}}' docker://127.0.0.1:5001/dev/shop/web:1.4.2)
echo "a long password for everybody" >pw

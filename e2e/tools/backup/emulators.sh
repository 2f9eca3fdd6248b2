#!/bin/bash
# Azurite (from npm) and fake-gcs-server (from its Go module), with TLS.
#   emulators.sh build        installs them into PEERS_BIN (default: e2e/harness/peers/bin)
#   emulators.sh start DIR    starts them on free ports and writes DIR/env, to be sourced: AZURITE_ENDPOINT, AZURITE_KEY,
#                             AZURITE_TOKEN, GCS_ENDPOINT and EMULATOR_CA_FILE. The Azure account "kvorum" has the container
#                             "backups", and Google's bucket "backups" has versioning.
#   emulators.sh stop DIR     ends what was started there
# EMULATORS (default: "azure gcs") selects them, and EMULATOR_HOST (default: 127.0.0.1) is their address.
set -euo pipefail
here=$(cd "$(dirname "$0")" && pwd)
bin=${PEERS_BIN:-$here/../../harness/peers/bin}
host=${EMULATOR_HOST:-127.0.0.1}
read -ra emulators <<<"${EMULATORS:-azure gcs}"
azurite_version=3.38.0
azurite=$bin/azurite-$azurite_version

free_port() {
	python3 -c 'import socket, sys; s = socket.socket(); s.bind((sys.argv[1], 0)); print(s.getsockname()[1])' "$host"
}

# Sends a request as soon as the server listens.
request() {
	curl -sf --noproxy '*' --cacert "$dir/ca.crt" -m 30 --retry 90 --retry-delay 1 --retry-connrefused -o /dev/null "$@" && return
	echo "an emulator did not create its bucket:" >&2
	tail -n 20 "$dir"/*.log >&2
	return 1
}

base64url() { printf %s "$1" | openssl base64 -A | tr '+/' '-_' | tr -d =; }

build_azure() {
	[ -x "$azurite/node_modules/.bin/azurite-blob" ] ||
		npm install --silent --no-fund --no-audit --no-package-lock --ignore-scripts --prefix "$azurite" "azurite@$azurite_version"
}

build_gcs() {
	[ -x "$bin/fake-gcs-server" ] ||
		CGO_ENABLED=0 go -C "$here/fakegcs" build -trimpath -o "$(realpath "$bin")/fake-gcs-server" github.com/fsouza/fake-gcs-server
}

start_azure() {
	local port key now claims token
	port=$(free_port) key=$(openssl rand -base64 32) now=$(date +%s)
	# Without --disableTelemetry, Azurite would contact Microsoft.
	AZURITE_ACCOUNTS=kvorum:$key "$azurite/node_modules/.bin/azurite-blob" --disableTelemetry --silent --inMemoryPersistence \
		--blobHost "$host" --blobPort "$port" --oauth basic --cert "$dir/server.crt" --key "$dir/server.key" >"$dir/azure.log" 2>&1 &
	echo $! >>"$dir/pids"
	# Azurite checks the claims of a token, but not its signature.
	printf -v claims '{"aud":"https://storage.azure.com","iss":"https://sts.windows.net/tenant/","iat":%d,"nbf":%d,"exp":%d}' "$now" "$now" $((now + 86400))
	token=$(base64url '{"alg":"RS256","typ":"JWT"}').$(base64url "$claims").AAAA
	request -X PUT -H "Authorization: Bearer $token" -H 'x-ms-version: 2021-12-02' "https://$host:$port/kvorum/backups?restype=container"
	echo "export AZURITE_ENDPOINT=https://$host:$port/kvorum AZURITE_KEY=$key AZURITE_TOKEN=$token" >>"$dir/env"
}

start_gcs() {
	local port
	port=$(free_port)
	"$bin/fake-gcs-server" -backend memory -log-level error -host "$host" -port "$port" \
		-cert-location "$dir/server.crt" -private-key-location "$dir/server.key" >"$dir/gcs.log" 2>&1 &
	echo $! >>"$dir/pids"
	request -H 'Content-Type: application/json' -d '{"name":"backups","versioning":{"enabled":true}}' "https://$host:$port/storage/v1/b"
	echo "export GCS_ENDPOINT=https://$host:$port" >>"$dir/env"
}

case ${1:-} in
build)
	mkdir -p "$bin"
	exec 9>"$bin/.emulators.lock" && flock 9
	for emulator in "${emulators[@]}"; do "build_$emulator"; done
	;;
start)
	mkdir -p "$2"
	dir=$(realpath "$2")
	S3_HOST=$host "$here/s3.sh" certificates "$dir"
	echo "export EMULATOR_CA_FILE=$dir/ca.crt" >"$dir/env"
	for emulator in "${emulators[@]}"; do "start_$emulator"; done
	;;
stop)
	# They keep everything in memory, so nothing needs a clean end.
	[ ! -e "$2/pids" ] || while read -r pid; do kill -9 "$pid" 2>/dev/null || true; done <"$2/pids"
	rm -f "$2/pids"
	;;
*)
	sed -n '2,8p' "$0" >&2
	exit 2
	;;
esac

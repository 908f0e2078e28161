# Arguments: NAME=VALUE... -- FLAG... Prints the chain, or else lego's log.
# Kills lego when the input ends or the time is up.
set -e; umask 077; cd /tmp; exec 3<&0
mkdir -p "$ACCOUNT_FOLDER/keys"
printf %s "$ACCOUNT_KEY" >"$ACCOUNT_FOLDER/keys/${ACCOUNT_FOLDER##*/}.key"
# Without a registration in this file, lego looks the account up by its key.
printf '{}' >"$ACCOUNT_FOLDER/account.json"
printf %s "$REQUEST" >request.pem
printf %s "$CA" >ca.pem
# Not `env`: every user of the host can read the arguments of a process.
(while [ "$1" != -- ]; do export "${1?}"; shift; done; shift
  exec /lego "$@" --path=/tmp --csr=request.pem --filename=chain run) >log 2>&1 &
lego=$!
(cat <&3; kill -9 $lego) &
(sleep "$TIMEOUT_S"; kill -9 $lego) &
if wait $lego; then cat certificates/chain.crt; else echo "lego exited with code $?"; cat log; fi

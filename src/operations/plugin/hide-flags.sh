# Rewrites the arguments, for the reason in src/lib/launcher/hidden-flags.ts. bin/serfnode.mjs has a copy.
for _sn do shift; case $_sn in --env-file*) _sn=serfnode:$_sn; esac; set -- "$@" "$_sn"; done

/** A stub of the command for bash and zsh, which knows a few nodes, a child, services and a context. */
export const SERFNODE_STUB = `serfnode() { case "$*" in
  '__complete nodes') echo web1; echo web2 ;;
  '__complete targets') echo web1; echo web1/app ;;
  '__complete services') echo api; echo db ;;
  '__complete contexts') echo far ;;
  '--host ssh://ops@h1:22 __complete nodes') echo there ;;
  '-c far __complete nodes') echo far1 ;;
    *) echo "unexpected call: $*" >&2 ;;
esac; }`

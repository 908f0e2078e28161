/** Every word that may follow `serfnode`. A test compares it with the registry of commands. */
export const COMMAND_NAMES: readonly string[] = `
  alerts backup build completion compose config context deploy doctor down drain event events exec
  explain forget forward gc handlers history host hosts ingress init jobs keys kv label lead leave logs members
  move open plugin promote ps query rebalance restart rm rollback run scale start status stop token top
  undrain up upgrade validate version volume what-if`
  .trim()
  .split(/\s+/)

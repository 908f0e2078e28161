import type { SerfCommand } from '../command.ts'

// > no body                 (Serf responds, then exits)
export const leave: SerfCommand<void, void> = {
  name: 'leave',
  extraTimeoutMs: 15_000,
}

// > {Node: str, Prune: bool}
export const forceLeave: SerfCommand<{ name: string; prune: boolean }, void> = {
  name: 'force-leave',
  request: ({ name, prune }) => ({ Node: name, Prune: prune }),
  extraTimeoutMs: 12_000,
}

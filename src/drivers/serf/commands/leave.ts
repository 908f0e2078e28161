import type { SerfCommand } from '../command.ts'

// > no body                 (Serf answers, then ends)
export const leave: SerfCommand<void, void> = {
  name: 'leave',
  slowMs: 15_000,
}

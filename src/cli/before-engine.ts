import type { CommandContext } from './command.ts'

/** Runs `check` once, when the command first asks for the engine, so that mistakes of usage come first. */
export const beforeEngine = (
  context: CommandContext,
  check: () => Promise<void>,
): CommandContext => {
  let checking: Promise<void> | undefined
  return {
    ...context,
    docker: async () => {
      checking ??= check()
      await checking
      return context.docker()
    },
  }
}

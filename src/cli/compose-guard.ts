// Which commands are refused for a project that Docker Compose runs.

import { warn } from '../lib/terminal/screen.ts'
import type { CommandSubject } from '../operations/take-over/guard.ts'
import { beforeEngine } from './before-engine.ts'
import type { CommandContext } from './command.ts'

/** `from`: the arguments or options that may name services. The first that is given counts. */
type GuardRule = Omit<CommandSubject, 'names'> & { from: string[]; listsAllByDefault?: true }

const WHOLE_PROJECT: GuardRule = { from: [] }

const RULES: Readonly<Record<string, GuardRule>> = {
  down: WHOLE_PROJECT,
  start: { from: ['services'] },
  restart: { from: ['services'] },
  scale: { from: ['services'] },
  rollback: { from: ['services'] },
  history: { from: ['service'] },
  move: { from: ['service'] },
  promote: { from: ['services'] },
  explain: { from: ['replica'] },
  stop: { from: ['nodes'], takesNodes: true },
  exec: { from: ['service'], takesNodes: true },
  logs: { from: ['targets'], takesNodes: true, listsAllByDefault: true },
  ps: { from: [], takesNodes: true, listsAllByDefault: true },
  'jobs ls': { from: ['job'], listsAllByDefault: true },
  'jobs run': { from: ['job'] },
  'volume convert': WHOLE_PROJECT,
  'volume copy': { from: ['service'] },
  'volume export': { from: ['name'], takesVolumes: true },
  'volume import': { from: ['as', 'name'], takesVolumes: true },
}

/** The commands of `serfnode compose` that are about no container, and those that `resolveUp` checks. */
const UNGUARDED = /^compose (build|config|ls|pull|push|version|up|create|run|scale)$/

const findRule = (command: string): GuardRule | undefined =>
  command.startsWith('compose ') && !UNGUARDED.test(command) ? WHOLE_PROJECT : RULES[command]

export const withComposeGuard = (
  command: string,
  options: Record<string, unknown>,
  context: CommandContext,
): CommandContext => {
  const rule = findRule(command)
  if (!rule || context.inNode || options['node'] !== undefined) return context
  const names = [rule.from.map((key) => options[key]).find(Boolean) ?? []].flat().map(String)
  const check = async (): Promise<void> => {
    const { findComposeConflict } = await import('../operations/take-over/guard.ts')
    const conflict = await findComposeConflict({ ...rule, names }, options, context)
    if (conflict && !(rule.listsAllByDefault && names.length === 0)) throw conflict
    if (conflict) warn(context.err, `${conflict.message}, so its containers are not shown`)
  }
  return beforeEngine(context, check)
}

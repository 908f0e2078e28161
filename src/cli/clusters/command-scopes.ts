// What each command is to a cluster. A command that is not listed changes it.
import type { Command } from '../command.ts'

export type CommandScope =
  /** It has nothing to do with the chosen cluster, or with the cluster that a file names. */
  | 'none'
  | 'reads'
  | 'changes'
  /** It changes the engine's own machine, which must not be an arbitrary host. */
  | 'machine'

type Options = Record<string, unknown>

const NONE = /^(config|compose (config|ls|version)|context .*|plugin .*|init|completion|version)$/

const MACHINE = /^(run|rm|gc|build|deploy|lead|drain|undrain|host (reset|takeover))$/

const READS = [
  /^(ps|top|logs|status|doctor|members|explain|events|handlers|history|what-if)$/,
  /^(exec|forward|query|token|validate|\w+ ls|host settings|ingress root|volume export)$/,
  /^compose (events|exec|images|logs|port|ps|stats|top|volumes|wait)$/,
]

const SCOPES_BY_OPTIONS: Readonly<Record<string, (options: Options) => CommandScope>> = {
  kv: ({ action }) => (action === 'put' || action === 'rm' ? 'changes' : 'reads'),
  keys: ({ action }) => (action === 'list' ? 'reads' : action === 'rejoin' ? 'machine' : 'changes'),
  open: ({ control }) => (control ? 'changes' : 'reads'),
  'host address': ({ address }) => (address ? 'changes' : 'reads'),
  'host add': (options) => (options['new'] ? 'none' : 'changes'),
}

export const findScope = (command: string, options: Options): CommandScope => {
  if (NONE.test(command)) return 'none'
  if (MACHINE.test(command)) return 'machine'
  if (options['dryRun'] || READS.some((names) => names.test(command))) return 'reads'
  return SCOPES_BY_OPTIONS[command]?.(options) ?? 'changes'
}

/** Whether its reader may stop early. Any other command has then lost output, or has not finished. */
export const isListing = (command: string, { action = '' }: Options): boolean =>
  /\b(ls|list|watch|ps|top|stats|logs|events|members|handlers|history|explain|images|volumes|version) ?$/.test(
    `${command} ${action}`,
  )

/** The options that find the command's Compose file; undefined if it uses none. */
export const findProjectOptions = (
  name: string,
  command: Command,
  options: Options,
): Options | undefined => {
  // They act on a project's data, and no option names its file: their `file` is an archive.
  if (/^(volume (export|import|rm|forget|accept)|host rm)$/.test(name)) return {}
  return command.options.some(({ long }) => long === '--project-directory') ? options : undefined
}

/** These reconnect, or have logins of their own and work there to finish or undo. */
export const survivesItsHost = (command: string): boolean =>
  /^(open|forward|upgrade|leave|host (add|rm|reboot))$/.test(command)

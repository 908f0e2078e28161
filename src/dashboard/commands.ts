// Finds the commands in advice and reasons. Such a text may contain a container's output, so only
// known commands with one plain argument count, and none inside a quotation.

/** `loss` says which data the command gives up. */
export type TextSegment = { text: string; isCommand?: true; loss?: string | undefined }

const ARGUMENT = String.raw`\w(?:[\w./-]*[\w-])?`
const WITH_ARGUMENT =
  'serfnode (?:host rm|volume (?:forget|accept|copy)|promote|jobs run)|serf force-leave'
/** A word after one of these is its argument only at the end of a clause that follows a colon. */
const WITH_OPTIONAL_ARGUMENT =
  'serfnode (?:up|ps|open(?: --control)?|logs|explain|start|restart|history|rebalance|jobs|alerts|volume ls|host (?:add|drain|undrain))|docker (?:start|unpause|system df)'

const COMMAND_OR_QUOTATION = new RegExp(
  [
    '“.*”',
    `(?:${WITH_ARGUMENT}) ${ARGUMENT}`,
    String.raw`serfnode volume convert [./][\w./-]*$`,
    String.raw`(?<=: )(?:${WITH_OPTIONAL_ARGUMENT}) ${ARGUMENT}(?=$|[;,)]|\.(?: |$))`,
    String.raw`(?:${WITH_OPTIONAL_ARGUMENT})\b`,
  ].join('|'),
  'gs',
)

export const splitCommands = (text: string): TextSegment[] => {
  const segments: TextSegment[] = []
  let end = 0
  for (const { 0: command, index } of text.matchAll(COMMAND_OR_QUOTATION)) {
    if (command.startsWith('“')) continue
    segments.push(
      { text: text.slice(end, index) },
      { text: command, isCommand: true, loss: describeLoss(command) },
    )
    end = index + command.length
  }
  return [...segments, { text: text.slice(end) }]
}

const describeLoss = (command: string): string | undefined => {
  const name = command.split(' ').at(-1)
  if (command.startsWith('serfnode host rm '))
    return `Loses any data on ${name} that has no copy. It shows a plan and asks first.`
  if (command.startsWith('serfnode volume forget '))
    return `Loses the data of ${name}: its service starts with an empty volume.`
  if (command.startsWith('serfnode promote '))
    return `Gives up what was written to the volumes of ${name} since their last copy.`
  if (command.startsWith('serfnode volume accept '))
    return 'Its copy may be newer. If the other host has taken over, what is written here from now on is set aside later.'
  return undefined
}

/** The names in a step's command come from members, so a shell must find nothing to expand in it. */
export const isPlainCommand = (command: string): boolean => /^[\w ./@:=-]+$/.test(command)

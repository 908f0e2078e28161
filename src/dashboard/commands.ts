// What the dashboard checks and says before it offers the command of a step for copying.

/** For a step without a warning of its own: which data its command gives up. */
export const describeLoss = (command: string): string | undefined => {
  const [, ...words] = command.split(' ')
  const name = words.pop()
  const verb = words.join(' ')
  if (verb === 'host rm')
    return `Loses any data on ${name} that has no copy. It shows a plan and asks first.`
  if (verb === 'volume forget')
    return `Loses the data of ${name}: its service starts with an empty volume.`
  if (verb === 'promote')
    return `Gives up what was written to the volumes of ${name} since their last copy.`
  if (verb === 'volume accept')
    return 'Its copy may be newer. If the other host has taken over, what is written here from now on is set aside later.'
  return undefined
}

/** The names in a step's command come from members, so a shell must find nothing to expand in it. */
export const isPlainCommand = (command: string): boolean => /^[\w ./@:=-]+$/.test(command)

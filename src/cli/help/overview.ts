import { ALIASES } from '../registry.ts'
import { ENGINE_OPTIONS, HELP_GROUPS, USAGE } from './groups.ts'

const NAME_WIDTH = 30

const formatRow = (names: string, purpose: string): string =>
  `  ${names.padEnd(NAME_WIDTH)}${purpose}`

/** `host add`, `host rm` and `leave` become `host add|rm, leave`. */
const joinNames = (names: readonly string[]): string =>
  names
    .map((name, index) => {
      const [parent, subcommand] = name.split(' ')
      if (index === 0) return name
      return names[index - 1]?.startsWith(`${parent} `) ? `|${subcommand}` : `, ${name}`
    })
    .join('')

/** The text of `serfnode --help`: one screen of 80 columns. */
export const renderOverview = (): string => {
  const groups = HELP_GROUPS.map(({ title, rows }) => [
    `${title}:`,
    ...rows.map(([names, purpose]) => formatRow(joinNames(names), purpose)),
  ])
  const aliases = Object.entries(ALIASES).map(([alias, name]) => `${alias} (${name})`)
  const sections = [
    [`Usage: ${USAGE}`, 'Runs Compose apps and node images on a cluster of Docker hosts.'],
    ...groups,
    [
      'Another cluster or Docker engine (default: DOCKER_HOST, or the current context):',
      ...ENGINE_OPTIONS.map(([flags, purpose]) => formatRow(flags, purpose)),
    ],
    [
      `Short forms: ${aliases.join(', ')}`,
      'More: serfnode help COMMAND; for the variables: serfnode help environment',
    ],
  ]
  return `${sections.map((lines) => lines.join('\n')).join('\n\n')}\n`
}

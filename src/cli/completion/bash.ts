import { embedScript, withVariables } from '../../lib/embed-script.ts'
import { PARENT_COMMANDS } from '../registry.ts'
import { type CommandCompletion, type CompletionSource, isTopLevel } from './spec.ts'

const formatSource = (source: CompletionSource): string => {
  if (source.type === 'words') return `words ${source.words.join(' ')}`
  return source.type === 'names' ? `names ${source.of}` : source.type
}

/** The script calls the subcommand `host ls` by the one word `host/ls`. */
const toRows = (command: CommandCompletion): string[] => {
  const key = command.name.replace(' ', '/')
  return [
    `options ${key} words ${command.options.flatMap(({ flags }) => flags).join(' ')}`,
    ...command.options.flatMap(({ flags, value }) =>
      value ? flags.map((flag) => `value ${key}:${flag} ${formatSource(value)}`) : [],
    ),
    ...command.arguments.map(
      ({ kind, repeats }, index) =>
        `argument ${key}:${repeats ? '*' : index} ${formatSource(kind)}`,
    ),
  ]
}

/** The bash script. Fixed words are embedded; names come from `serfnode __complete`. */
export const bashScript = (commands: readonly CommandCompletion[]): string => {
  const names = commands
    .filter(isTopLevel)
    .map(({ name }) => name)
    .join(' ')
  const rows = [
    'options  words --host --context --help --version',
    `argument :0 words ${names} help`,
    `argument help:0 words ${names} environment`,
    ...commands.flatMap(toRows),
  ]
  const script = withVariables(embedScript('./completion.bash', import.meta.url), {
    _SERFNODE_PARENTS: Object.keys(PARENT_COMMANDS).join(' '),
    _SERFNODE_TABLE: `\n${rows.join('\n')}`,
  })
  return `# bash completion for serfnode, printed by: serfnode completion bash\n${script}`
}

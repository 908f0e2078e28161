// `backup` in `x-serfnode`, at the top of a Compose file and in a service.
import { text } from '../../keys/value-parsers.ts'
import { KEEP_RULES, type KeepPolicy, REPOSITORY_PATTERN } from '../../service/backup.ts'
import { integer, transform } from '../../yaml/combinators.ts'
import { boolean, oneOf } from '../../yaml/scalars.ts'
import { listOf, shortOrLong, type ValueParser } from '../../yaml/value-parser.ts'
import { report, scalarText } from '../../yaml/yaml-value.ts'
import type { BackupCommands, ComposeBackup } from '../policy-model.ts'
import { command } from './command.ts'
import type { ParseContext } from './context.ts'
import { secretEnvironment } from './ingress.ts'
import { cron, durationBetween, timezone } from './policies.ts'
import { strings, struct, unlessBlank } from './values.ts'

const REPOSITORY_EXPECTED =
  'a repository of restic outside the hosts, such as s3:https://s3.example.com/bucket/shop; it begins with s3:, b2:, azure:, gs:, swift:, sftp:, rest: or rclone:'

/** Its messages quote nothing, because the address may have a password. */
const repository: ValueParser<string> = {
  expected: REPOSITORY_EXPECTED,
  schema: { type: 'string' },
  read: (value) => {
    const address = scalarText(value)?.trim()
    const isValid = address === '' || REPOSITORY_PATTERN.test(address ?? '')
    return isValid ? address : report(value, `expected ${REPOSITORY_EXPECTED}`)
  },
}

const counts = Object.fromEntries(KEEP_RULES.map((rule) => [rule, integer(1, 10_000)]))

const keep = shortOrLong<KeepPolicy | 'all'>(
  oneOf(['all'] as const),
  struct<KeepPolicy>(counts as Record<keyof KeepPolicy, ValueParser<number>>),
)

export const projectBackup = (context: ParseContext): ValueParser<ComposeBackup> =>
  struct<ComposeBackup>(
    {
      to: repository,
      cron,
      timezone: unlessBlank(timezone),
      keep,
      environment: secretEnvironment(context, 'RESTIC_PASSWORD'),
      secrets: strings,
      options: listOf(text),
      exclude: strings,
      rehearse: durationBetween('1s', '8784h'),
      timeout: durationBetween('1s', '168h'),
    },
    { required: ['to'] },
  )

/** Unlike `command`, a string goes to a shell, since a dump needs variables and redirections. */
const script: ValueParser<string[]> = {
  ...command,
  read: (value) => {
    const line = scalarText(value)
    return line === undefined ? command.read(value) : ['sh', '-ec', line]
  },
}

export const serviceBackup = shortOrLong<boolean | BackupCommands>(
  boolean,
  transform(
    struct<BackupCommands>({ dump: script, restore: script }, { required: ['dump', 'restore'] }),
    (commands, at) =>
      [commands.dump, commands.restore].some((words) => !words.at(-1)?.trim())
        ? report(at, 'expected a command in both dump and restore')
        : commands,
  ),
)

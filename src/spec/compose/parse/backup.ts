// `backup` in `x-serfnode`, at the top of a Compose file and in a service.
import { text } from '../../keys/value-parsers.ts'
import {
  DATABASE_TYPES,
  KEEP_RULES,
  type KeepPolicy,
  REPOSITORY_PATTERN,
} from '../../service/backup.ts'
import { integer, transform } from '../../yaml/combinators.ts'
import { BOOLEANS, boolean, oneOf } from '../../yaml/scalars.ts'
import { listOf, shortOrLong, type ValueParser } from '../../yaml/value-parser.ts'
import { report, scalarText } from '../../yaml/yaml-value.ts'
import type { ComposeBackup, ComposeDump } from '../policy-model.ts'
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

const databaseType = oneOf(DATABASE_TYPES)

const containerPath = transform(text, (path, at) =>
  path.startsWith('/') ? path : report(at, 'expected a path in the container, such as /data'),
)

const shortDump: ValueParser<boolean | ComposeDump> = {
  expected: `${DATABASE_TYPES.join(', ')} or false`,
  schema: { anyOf: [boolean.schema, databaseType.schema] },
  read: (value) => {
    const word = scalarText(value) ?? ''
    const type = DATABASE_TYPES.find((each) => each === word)
    if (type) return { type }
    return BOOLEANS.has(word.toLowerCase())
      ? boolean.read(value)
      : report(value, `expected ${shortDump.expected}, or a map with dump and restore`)
  },
}

export const serviceBackup = shortOrLong<boolean | ComposeDump>(
  shortDump,
  transform(
    struct<ComposeDump>({
      type: databaseType,
      dump: script,
      restore: script,
      replaces: listOf(containerPath),
      omits: strings,
      external: boolean,
    }),
    (own, at) => {
      const given = [own.dump, own.restore].filter((words) => words?.at(-1)?.trim())
      return given.length === (own.type ? 0 : 2)
        ? own
        : report(at, 'expected a command in both dump and restore, or else only a type')
    },
  ),
)

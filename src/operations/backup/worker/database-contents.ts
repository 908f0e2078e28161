// Whether a loaded dump has the data of its service. A dump of the wrong database loads well.
import { CommandError } from '../../../lib/command-error.ts'
import type { ServiceSpec } from '../../../spec/service/service-spec.ts'
import { LIST_DATABASES } from '../databases/commands.ts'
import { isDumped } from '../dumped-mounts.ts'
import { findContainer, NO_PROGRAM } from './service-commands.ts'
import type { WorkerContext } from './worker-context.ts'

const TIMEOUT_MS = 600_000
/** The script has found no server, or the image has no shell. */
const NO_DATABASE = [3, ...NO_PROGRAM]
/** Less than this may be logs and temporary files. */
const NOTABLE_MB = 10
/** Deleted rows and logs make a folder larger than its data. */
const MAX_SHRINKAGE = 10

/** Each database or schema that has rows. For a program that we cannot ask, the MB in each folder that its dump replaces. */
export type Contents = Readonly<Record<string, number>>

export const readContents = async (
  service: string,
  spec: ServiceSpec | undefined,
  context: WorkerContext,
): Promise<Contents> => {
  const { docker, containerId, summary } = await findContainer(service, context)
  const run = (cmd: string[]) =>
    docker.exec(containerId, { cmd, timeoutMs: TIMEOUT_MS, signal: context.signal })
  const toLines = (text: string): string[] => text.split('\n').filter(Boolean)
  const { exitCode, stdout, stderr } = await run(LIST_DATABASES)
  if (exitCode === 0) return Object.fromEntries(toLines(stdout).map((name) => [name, NOTABLE_MB]))
  if (!NO_DATABASE.includes(exitCode))
    throw new CommandError(
      'failed',
      `cannot list the databases of ${service}: ${toLines(stderr)[0]}`,
    )
  const folders = summary.Mounts.map(({ Destination }) => Destination).filter((target) =>
    isDumped(target, spec, context.settings.commands[service]),
  )
  if (folders.length === 0) return {}
  const sizes = (await run(['du', '-sk', ...folders])).stdout.matchAll(/^(\d+)\t(.+)$/gm)
  return Object.fromEntries(
    [...sizes].map(([, kilobytes, path]) => [path, Number(kilobytes) / 1024]),
  )
}

/** What the service had both before its dump and after it, and the copy lacks. `omits` may name a whole database. */
export const listLacking = (
  { before, after, copy }: Record<'before' | 'after' | 'copy', Contents>,
  omits: readonly string[] = [],
): string[] =>
  Object.entries(after).flatMap(([name, amount]) => {
    const had = Math.min(amount, before[name] ?? 0)
    const isOmitted = omits.some((each) => `${name}.`.startsWith(`${each}.`))
    return had >= NOTABLE_MB && (copy[name] ?? 0) * MAX_SHRINKAGE < had && !isOmitted ? name : []
  })

// Reads the access logs of the proxies of all hosts. network/ingress/render-access-log.ts has their format.
import * as v from 'valibot'
import type { HostEngine } from '../../connect/engine/cluster-engines.ts'
import { connectEnginesFromAnyMember } from '../../connect/nodes/gateway.ts'
import { CommandError } from '../../lib/command-error.ts'
import { describeError } from '../../lib/errors.ts'
import { warn } from '../../lib/terminal/screen.ts'
import { createLogFollower } from '../../runtime/logs/follower.ts'
import { type LogRange, type LogSink, printLogs } from '../../runtime/logs/read-logs.ts'
import { parseRouteUrl, toWildcard } from '../../spec/ingress/route-url.ts'
import { INGRESS_PROJECT } from '../../spec/ingress/system-project.ts'
import type { ProjectContainer } from '../containers/project-containers.ts'
import { listEngineContainers, listProjectContainers } from '../containers/project-containers.ts'
import type { OperationContext } from '../context.ts'

/** HAProxy writes `-` for a value that it lacks. */
const OptionalText = v.pipe(
  v.string(),
  v.transform((text) => (text === '-' || text === '' ? undefined : text)),
)

const common = { address: v.string(), name: OptionalText }

const LineSchema = v.pipe(
  v.string(),
  v.parseJson(),
  v.union([
    v.object({
      ...common,
      method: v.string(),
      path: v.string(),
      status: v.number(),
      bytes: v.number(),
      duration_ms: v.number(),
      service: OptionalText,
    }),
    v.pipe(
      v.object({ ...common, error: v.string(), tls_error: OptionalText }),
      v.transform(({ error, tls_error, ...rest }) => ({
        ...rest,
        error: describeFailure(error, tls_error, rest.name),
      })),
    ),
  ]),
)

/** OpenSSL's text is `error:CODE:LIBRARY::REASON`. The callback is HAProxy's choice of a certificate. */
const describeFailure = (
  error: string,
  tlsError: string | undefined,
  name: string | undefined,
): string => {
  const reason = tlsError?.split(':').at(-1)
  if (reason === 'callback failed')
    return `${error}: ${name ? 'this name has no certificate' : 'the client sent no SNI; see default_certificate'}`
  if (error === 'Success') return 'invalid or incomplete request'
  return reason ? `${error}: ${reason}` : error
}

/** A request, or a connection that has failed before its request. `host` is the proxy's. */
export type AccessEntry = { time: string; host: string } & v.InferOutput<typeof LineSchema>

/** Undefined for any other line of the proxy. */
export const parseAccessLine = (text: string) => {
  const parsed = text.startsWith('{') ? v.safeParse(LineSchema, text) : undefined
  return parsed?.success ? parsed.output : undefined
}

/** Without names, everything matches. Throws CommandError `usage`. */
export const createNameFilter = (texts: readonly string[]) => {
  const names = texts.map((text) => {
    const parsed = parseRouteUrl(text.replace(/:\d+\/?$/, ''))
    if ('name' in parsed && parsed.path === '') return parsed.name
    throw new CommandError('usage', '--access takes the names of sites, such as shop.example.com')
  })
  return (name = ''): boolean =>
    names.length === 0 ||
    [name, toWildcard(name)].some((form) => names.includes(form.toLowerCase()))
}

const PROXIES = { project: INGRESS_PROJECT, services: ['proxy'] }

/** Prints the entries so far in the order of time, and resolves to their number. `tail` counts matching entries of all hosts. */
export const readAccessLog = async (
  { names, follow, tail, ...period }: LogRange & { names: readonly string[]; follow: boolean },
  print: (entry: AccessEntry) => void,
  context: OperationContext,
): Promise<number> => {
  const matches = createNameFilter(names)
  const { engines } = await connectEnginesFromAnyMember(context)
  const proxies = await listProjectContainers({ engines }, PROXIES, context)
  /** By container: the time of the last line that was read. */
  const positions = new Map<string, string>()
  let count = 0
  const toSink = (
    take: typeof print,
    after = new Map<string, string>(),
  ): LogSink<ProjectContainer> => ({
    announce: () => {},
    unreadable: ({ host }) =>
      warn(context.err, `the logging driver of ${host} keeps nothing that can be read`),
    print: (lines) => {
      for (const { source, time, text } of lines) {
        positions.set(source.containerId, time)
        const line = time > (after.get(source.containerId) ?? '') && parseAccessLine(text)
        if (!line || !matches(line.name)) continue
        count++
        take({ time, host: source.host, ...line })
      }
    },
  })

  const last: AccessEntry[] = []
  const keep = (entry: AccessEntry): void => {
    if (last.push(entry) > (tail ?? 0)) last.shift()
  }
  const logs = proxies.map((source) => ({ docker: source.docker, source }))
  // A reload adds a few other lines.
  const limit = tail !== undefined && names.length === 0 && { tail: tail + 1_000 }
  await printLogs(
    logs,
    { ...period, ...limit },
    toSink(tail === undefined ? print : keep),
    context.signal,
  )
  for (const entry of last) print(entry)

  const sink = toSink(print, new Map(positions))
  const followHost = async (engine: HostEngine): Promise<void> => {
    const own = proxies.filter(({ docker }) => docker === engine.docker)
    const time = own
      .flatMap(({ containerId }) => positions.get(containerId) ?? [])
      .sort()
      .at(-1)
    const range = { ...period, ...(time && { since: Math.floor(Date.parse(time) / 1000) }) }
    const source = { docker: engine.docker, find: () => listEngineContainers(engine, PROXIES) }
    await (await createLogFollower(range, sink).follow(source, context.signal)).ended
  }
  let followed = engines.length
  const leaveOut = ({ host }: HostEngine, error: unknown): void => {
    if (--followed === 0) throw error
    warn(context.err, `${host} is left out until you repeat this command: ${describeError(error)}`)
  }
  if (follow)
    await Promise.all(
      engines.map((engine) => followHost(engine).catch((error) => leaveOut(engine, error))),
    )
  return count
}

import { stripVTControlCharacters } from 'node:util'
import type { HostClient } from '../../connect/api/host-client.ts'
import { commandPrefix } from '../../connect/clusters/command-prefix.ts'
import { describeUnreachable, isHostReachable } from '../../connect/engine/host-engines.ts'
import { CommandError } from '../../lib/command-error.ts'
import { joinHostPort } from '../../lib/net.ts'
import { serviceKeyOf } from '../../lib/replica-key.ts'
import { formatReason } from '../../lib/steps.ts'
import { type Screen, warn } from '../../lib/terminal/screen.ts'
import { codeOf, hasCode, mayHaveLog, type ReasonCode } from '../../spec/task/reason-code.ts'
import type { HostView } from '../../views/placement-view.ts'
import type { ServiceView } from '../../views/service-view.ts'
import { formatChildReason } from '../../views/text/task-reason.ts'
import type { OperationContext } from '../context.ts'
import { readFailureLogs } from '../logs/failure-logs.ts'
import { namePreviousLog } from '../logs/previous-labels.ts'
import type { HostedLog } from '../logs/previous-logs.ts'

const MAX_LINE_LENGTH = 300
/** With the other codes, no container has started. */
const LOGGED_FAILURES: readonly ReasonCode[] = ['exit', 'hook', 'other']

/** Like `findServiceFailure`, with what the failed containers have logged on their hosts. */
export const readServiceFailure = async (
  { host, context }: { host: HostClient; context: OperationContext },
  services: readonly ServiceView[],
  requestedVersions: ReadonlyMap<string, string>,
  advice?: readonly string[],
): Promise<CommandError | undefined> => {
  const started = listFailed(services, requestedVersions).filter(
    ({ trouble, is_blocked }) => !is_blocked && LOGGED_FAILURES.includes(codeOf(trouble)),
  )
  const logs = started.length > 0 ? await readFailureLogs(started, host) : []
  return findServiceFailure(services, requestedVersions, advice, {
    logs,
    command: commandPrefix(context),
  })
}

/**
 * An error for the services that did not reach their requested version, if any. A service that was
 * rolled back counts too, although it is running. An optional dependency of another does not.
 * `advice` follows the hint.
 */
export const findServiceFailure = (
  services: readonly ServiceView[],
  requestedVersions: ReadonlyMap<string, string>,
  advice: readonly string[] = [],
  { logs = [], command = 'serfnode' }: { logs?: readonly HostedLog[]; command?: string } = {},
): CommandError | undefined => {
  const failed = listFailed(services, requestedVersions)
  const rootCause = failed.find(({ trouble }) => !hasCode(trouble, 'dependency')) ?? failed[0]
  if (!rootCause) return undefined
  const logOf = ({ name }: ServiceView) => logs.find(({ service }) => service === name)
  const lines = failed.flatMap((service) => [
    `${service.name} ${describeFailure(service)}: ${service.trouble ? formatReason(service.trouble, command) : 'reason unknown'}`,
    ...listLastLines(service, logOf(service)).map((line) => `  ${line}`),
  ])
  const more = logOf(rootCause)
    ? `logs --previous ${serviceKeyOf(rootCause)}`
    : `${chooseInquiry(rootCause)} ${rootCause.name}`
  const hint = [`to see more: ${command} ${more}`, ...advice].join('\n')
  return new CommandError('failed', lines.join('\n'), { hint })
}

/** After a rollback, the replicas are those of another version. */
const chooseInquiry = ({ state, replicas, is_blocked }: ServiceView): string => {
  if (state !== 'failed') return 'history'
  return !is_blocked && replicas.some(mayHaveLog) ? 'logs' : 'explain'
}

const listFailed = (
  services: readonly ServiceView[],
  requestedVersions: ReadonlyMap<string, string>,
): ServiceView[] => {
  const requested = services.filter(({ name }) => requestedVersions.has(name))
  return requested.filter(
    ({ name, state, trouble }) =>
      (state === 'failed' || trouble?.version === requestedVersions.get(name)) &&
      !isOptional(name, requested),
  )
}

/** A host reports the lines before a crash itself, but none for a failed health check. */
const listLastLines = ({ trouble }: ServiceView, log: HostedLog | undefined): readonly string[] => {
  if (trouble?.lines.length || !log?.lines.length) return trouble?.lines ?? []
  const lines = log.lines.map(({ text }) =>
    stripVTControlCharacters(text).slice(0, MAX_LINE_LENGTH),
  )
  return [`the last lines of ${namePreviousLog(log)}:`, ...lines]
}

const describeFailure = (service: ServiceView): string => {
  const { state, run, replicas, ready, wanted, version, is_blocked } = service
  if (state !== 'failed') return 'was not updated and runs as before'
  if (run !== undefined)
    return replicas.some(({ state }) => state === 'failed') ? 'failed' : 'has not completed'
  // It may well run on a host that does not report.
  if (is_blocked && replicas.length === 0) return 'is not ready'
  if (!is_blocked || ready === 0) return 'does not run'
  return replicas.some((replica) => replica.version === version) || lacksSomeHosts(service)
    ? `has ${ready} of ${wanted} replicas ready`
    : 'is not updated yet and runs as before'
}

/** The replicas that have a host are updated without the others. */
export const lacksSomeHosts = ({ ready, wanted, trouble }: ServiceView): boolean =>
  ready > 0 && ready < wanted && !hasCode(trouble, 'dependency')

/** Every service that depends on it starts without it. */
const isOptional = (name: string, services: readonly ServiceView[]): boolean => {
  const dependents = services.filter(({ needs }) => needs.includes(name))
  return (
    dependents.length > 0 &&
    dependents.every(({ skips = [] }) => skips.some(({ service }) => service === name))
  )
}

/** Compose refuses both cases. */
export const describeUncheckedDependency = (
  name: string,
  dependency: string,
  services: readonly Pick<ServiceView, 'name' | 'replicas'>[],
): string => {
  const { replicas = [] } = services.find((service) => service.name === dependency) ?? {}
  const start = `${name} depends on ${dependency} with condition: service_healthy, but ${dependency}`
  return replicas.some(({ state }) => state === 'done')
    ? `${start} has exited, so ${name} starts without it; if ${dependency} is meant to exit, write condition: service_completed_successfully`
    : `${start} has no health check, so ${name} may start too early; give ${dependency} a healthcheck, or write condition: service_started`
}

/** `all` also has the project's services that were not requested. */
export const warnOfDependencies = (
  services: readonly ServiceView[],
  all: readonly ServiceView[],
  err: Screen,
  prefix: string,
): void => {
  for (const { name, skips = [], unchecked = [] } of services) {
    for (const other of unchecked) warn(err, describeUncheckedDependency(name, other, all))
    for (const skip of skips) {
      warn(err, `${name} does not wait for a dependency: ${formatReason(skip, prefix)}`)
    }
  }
}

/** An update finishes without such a host, which may be serving visitors all the same. */
export const warnOfAbsentHosts = (hosts: readonly HostView[], err: Screen): void => {
  for (const host of hosts.filter((each) => !isHostReachable(each) && !each.left)) {
    const consequence = 'it may go on running an earlier release until it is back'
    warn(err, `${host.name} ${describeUnreachable(host)}; ${consequence}`)
  }
}

export const warnOfMisplacement = (
  services: readonly Pick<ServiceView, 'name' | 'misplaced'>[],
  err: Screen,
): void => {
  const hint = 'see docs/data/moving.md'
  for (const { name, misplaced = [] } of services) {
    for (const reason of misplaced) warn(err, `${name} ${reason}; ${hint}`)
  }
}

/** Such a service is ready between its crashes, which is enough for `up`, as it is for Compose. */
export const warnOfCrashLoops = (
  services: readonly ServiceView[],
  err: Screen,
  prefix: string,
): void => {
  for (const { name, state, replicas } of services) {
    const looping = state === 'ready' && replicas.find(({ crash_loop }) => crash_loop)
    if (!looping) continue
    const reason = formatChildReason(looping, Date.now())
    warn(err, `${name} is in a crash loop: ${reason}; see: ${prefix} logs ${name}`)
  }
}

/** Well-known ports that do not speak HTTP. */
const NON_WEB_PORTS = new Set([
  21, 22, 25, 53, 110, 143, 389, 465, 587, 636, 993, 1433, 1521, 1883, 2181, 3306, 4222, 5432, 5672,
  6379, 7687, 8883, 9042, 9092, 11_211, 27_017,
])

/**
 * Where a service is published on this host. Web ports become URLs, which terminals turn into
 * links.
 */
export const publishedAddresses = (
  { open_at }: Pick<ServiceView, 'open_at'>,
  host: string,
): string[] =>
  open_at.map(({ port, at, protocol }) => {
    const address = at.includes(':') ? at : joinHostPort(host, Number(at))
    if (protocol) return `${address}/${protocol}`
    if (NON_WEB_PORTS.has(port)) return address
    return `${port === 443 || port === 8443 ? 'https' : 'http'}://${address}`
  })

import { joinHostPort } from '../../lib/net.ts'
import type { ServiceView } from '../../scheduler/service-view.ts'
import { CliError } from '../cli-error.ts'

/**
 * The reason of a service that failed only because of a dependency, in the words of any version.
 */
const DEPENDENCY_FAILURE = /^(waits for|cannot start: dependency)/

/**
 * An error for the services that did not reach their requested version, if any. A service that was
 * rolled back counts too, although it is running.
 */
export const findServiceFailure = (
  services: readonly ServiceView[],
  requestedVersions: ReadonlyMap<string, string>,
): CliError | undefined => {
  const failed = services.filter(
    ({ name, state, trouble }) =>
      requestedVersions.has(name) &&
      (state === 'failed' || trouble?.version === requestedVersions.get(name)),
  )
  const rootCause =
    failed.find(({ trouble }) => !DEPENDENCY_FAILURE.test(trouble?.reason ?? '')) ?? failed[0]
  if (!rootCause) return undefined
  const lines = failed.map(({ name, state, trouble }) => {
    const outcome = state === 'failed' ? 'does not run' : 'was not updated and runs as before'
    const logTail = (trouble?.lines ?? []).map((line) => `\n  ${line}`).join('')
    return `${name} ${outcome}: ${trouble?.reason ?? 'reason unknown'}${logTail}`
  })
  return new CliError('failed', lines.join('\n'), {
    hint: `to see more: serfnode ${rootCause.replicas.length > 0 ? 'logs' : 'explain'} ${rootCause.name}`,
  })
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
  open_at.map(({ port, at }) => {
    const address = at.includes(':') ? at : joinHostPort(host, Number(at))
    if (NON_WEB_PORTS.has(port)) return address
    return `${port === 443 || port === 8443 ? 'https' : 'http'}://${address}`
  })

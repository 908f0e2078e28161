import { joinHostPort } from '../../lib/net.ts'
import type { ServiceView } from '../../scheduler/service-view.ts'
import { CliError } from '../cli-error.ts'

/**
 * The failures among services that were asked for with these versions. One that went back runs as before, and
 * still it did not become what was asked for.
 */
export const findServiceFailure = (
  services: readonly ServiceView[],
  asked: ReadonlyMap<string, string>,
): CliError | undefined => {
  const failed = services.filter(
    ({ name, state, trouble }) =>
      asked.has(name) && (state === 'failed' || trouble?.version === asked.get(name)),
  )
  const first = failed.find(({ trouble }) => !trouble?.reason.startsWith('waits for')) ?? failed[0]
  if (!first) return undefined
  const lines = failed.map(({ name, state, trouble }) => {
    const what = state === 'failed' ? 'does not run' : 'was not updated and runs as before'
    const last = (trouble?.lines ?? []).map((line) => `\n  ${line}`).join('')
    return `${name} ${what}: ${trouble?.reason ?? 'reason unknown'}${last}`
  })
  return new CliError('failed', lines.join('\n'), {
    hint: `to see more: serfnode ${first.replicas.length > 0 ? 'logs' : 'explain'} ${first.name}`,
  })
}

/** Ports of which everybody knows that no browser opens them. */
const NOT_WEB = new Set([
  21, 22, 25, 53, 110, 143, 389, 465, 587, 636, 993, 1433, 1521, 1883, 2181, 3306, 4222, 5432, 5672,
  6379, 7687, 8883, 9042, 9092, 11_211, 27_017,
])

/** Where a service is on this host; a page as an address that a terminal makes a link of. */
export const publishedAddresses = (
  { open_at }: Pick<ServiceView, 'open_at'>,
  host: string,
): string[] =>
  open_at.map(({ port, at }) => {
    const place = at.includes(':') ? at : joinHostPort(host, Number(at))
    if (NOT_WEB.has(port)) return place
    return `${port === 443 || port === 8443 ? 'https' : 'http'}://${place}`
  })

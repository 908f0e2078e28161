import { printable } from '../../lib/terminal/printable.ts'
import type { ComposeProject } from '../../spec/compose/model.ts'
import { formatUrlLine } from '../../views/text/url-texts.ts'
import type { OperationContext } from '../context.ts'
import { checkListening, type RoutedUp } from './check-listening.ts'
import type { CheckedUrl } from './check-urls.ts'

/** `cluster` is from before the `up`. Makes no request for a project that neither has nor had a route. */
export const confirmUrls = async (
  up: RoutedUp & { project: ComposeProject },
  waitTimeout: number | undefined,
  context: OperationContext,
): Promise<readonly CheckedUrl[]> => {
  const { project, specs, host, cluster } = up
  const services = Object.keys(specs)
  const hasRoutes = services.some((name) => project.services[name]?.['x-serfnode']?.ingress?.length)
  const hadRoutes = cluster.ingress?.urls.some((url) => url.project === project.name)
  if (!hasRoutes && !hadRoutes) return []
  const { awaitUrls, chooseLimits } = await import('./await-urls.ts')
  const limits = chooseLimits(cluster.ingress, waitTimeout)
  const request = { host, project: project.name, services, limits }
  const urls = await awaitUrls(request, context)
  await checkListening(up, waitTimeout, context)
  if (urls.length === 0) return []
  const { checkUrls } = await import('./check-urls.ts')
  return checkUrls(up, urls, context)
}

/** A URL that cannot work is named only in its warning. */
export const listUrlLines = (urls: readonly CheckedUrl[]): string[] =>
  urls.flatMap((url) => (url.problem ? [] : printable(formatUrlLine(url))))

/** For Compose's commands, which keep standard output for logs. */
export const printUrls = (urls: readonly CheckedUrl[], { err }: OperationContext): void => {
  if (!err.hidesProgress) for (const line of listUrlLines(urls)) err.print(line)
}

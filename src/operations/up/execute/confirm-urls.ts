import { printable } from '../../../lib/terminal/printable.ts'
import type { ComposeProject } from '../../../spec/compose/model.ts'
import type { UrlView } from '../../../views/ingress-view.ts'
import { formatUrlLine } from '../../../views/text/url-texts.ts'
import type { OperationContext } from '../../context.ts'
import type { UpOptions } from '../options.ts'
import { checkListening, type RoutedUp } from '../routes/check-listening.ts'

/** `cluster` is from before the `up`. Makes no request for a project that neither has nor had a route. */
export const confirmUrls = async (
  up: RoutedUp & { project: ComposeProject },
  { start, waitTimeout }: Pick<UpOptions, 'start' | 'waitTimeout'>,
  context: OperationContext,
): Promise<readonly UrlView[]> => {
  const { project, specs, host, cluster } = up
  const services = Object.keys(specs)
  const hasRoutes = services.some((name) => project.services[name]?.['x-serfnode']?.ingress?.length)
  const hadRoutes = cluster.ingress?.urls.some((url) => url.project === project.name)
  if (start === false || !(hasRoutes || hadRoutes)) return []
  const { awaitUrls, chooseLimits } = await import('./await-urls.ts')
  const limits = chooseLimits(cluster.ingress, waitTimeout)
  const request = { host, project: project.name, services, limits, before: cluster.ingress }
  const urls = await awaitUrls(request, context)
  await checkListening(up, waitTimeout, context)
  return urls
}

/** For Compose's commands, which keep standard output for logs. */
export const printUrls = (urls: readonly UrlView[], { err }: OperationContext): void => {
  if (!err.hidesProgress) for (const url of urls) err.line(printable(formatUrlLine(url)))
}

import { commandPrefix } from '../../../connect/clusters/command-prefix.ts'
import { printable } from '../../../lib/terminal/printable.ts'
import type { ServiceView } from '../../../views/service-view.ts'
import type { OperationContext } from '../../context.ts'
import { reportRisks } from '../../hosts/report-risks.ts'
import { reportInterrupt } from '../../project/follow-project.ts'
import type { CheckedUrl } from '../routes/check-urls.ts'
import { describeUnfinishedUp } from './apply-specs.ts'
import { confirmUrls, printUrls } from './confirm-urls.ts'
import { deployServices } from './deploy-services.ts'
import { type ConfirmedUp, type PreparedUp, prepareHosts } from './prepare-hosts.ts'

/** It is called before the closing report of risks. */
export type ShowResult = (services: ServiceView[], urls: readonly CheckedUrl[]) => Promise<void>

export const executePlan = async (
  confirmed: ConfirmedUp,
  context: OperationContext,
  showResult: ShowResult = async (_services, urls) => printUrls(urls, context),
): Promise<void> => {
  const prepared = await prepareHosts(confirmed, context)
  const canFailOver = prepared.cluster.hosts.length > 1 && prepared.options.start !== false
  const { services, urls } = await deployAndConfirm(prepared, canFailOver, context)
  await showResult(services, urls)
  if (canFailOver) await reportRisks(prepared.host, context)
}

/** Once the hosts have stored the specs, Ctrl-C does not cancel the deploy, so this prints that it continues. */
const deployAndConfirm = async (
  prepared: PreparedUp,
  canFailOver: boolean,
  context: OperationContext,
): Promise<{ services: ServiceView[]; urls: readonly CheckedUrl[] }> => {
  const { project, options } = prepared
  let afterInterrupt: string | undefined
  try {
    const { services, failure, summary } = await deployServices(prepared, options, context, () => {
      afterInterrupt = describeUnfinishedUp(project.name)
    })
    if (!context.err.hidesProgress) for (const line of summary) context.err.line(printable(line))
    if (failure) throw failure
    afterInterrupt = `${project.name} is deployed, and the hosts finish the rest by themselves; see: ${commandPrefix(context)} ps`
    if (canFailOver && services.some(({ mounts }) => mounts?.some(({ copy }) => copy))) {
      const { awaitCopies } = await import('../../mounts/await-copies.ts')
      await awaitCopies(services, prepared, context)
    }
    return { services, urls: await confirmUrls(prepared, options, context) }
  } catch (error) {
    reportInterrupt(afterInterrupt, context)
    throw error
  }
}

import { type Screen, warn } from '../../lib/terminal/screen.ts'
import type { LoadedProject } from '../../spec/compose/load/open-project.ts'
import { listEmptyReceivers, toAlertSettings } from '../../spec/compose/policies.ts'
import {
  ALERTS_CAPABILITY,
  HANDLERS_CAPABILITY,
  INGRESS_CAPABILITY,
} from '../../spec/service/capabilities.ts'
import { hasReceivers } from '../../spec/service/policies.ts'
import type { ProjectSettings } from '../../spec/service/project-settings.ts'
import { checkProjectSupport } from '../hosts/check-capabilities.ts'
import type { ClusterConnection } from '../images/cluster-images.ts'
import { readHandlers } from './project-code.ts'
import { withVariableNames } from './variables/missing-variables.ts'
import { findAlertSources } from './variables/variable-sources.ts'

export const readProjectSettings = async (
  project: LoadedProject,
  err: Screen,
): Promise<ProjectSettings> => {
  for (const key of listEmptyReceivers(project))
    warn(err, `x-serfnode.alerts.${key} is empty, so nothing is sent there; is its variable set?`)
  const alerts = withVariableNames(toAlertSettings(project), findAlertSources(project))
  return { handlers: await readHandlers(project), alerts }
}

/** Leaves out those that are unused, and unknown to this host's node. Throws CommandError `conflict`. */
export const selectSupportedSettings = (
  { handlers, alerts }: ProjectSettings,
  project: string,
  { cluster }: ClusterConnection,
): Partial<ProjectSettings> => {
  const isSupported = (capability: string, isUsed: boolean): boolean =>
    checkProjectSupport({ capability, isUsed }, cluster, project)
  // An older host would run none of the handlers, because it does not know this event.
  isSupported(
    INGRESS_CAPABILITY,
    handlers.some(({ events }) => events.includes('ingress-changed')),
  )
  return {
    ...(isSupported(HANDLERS_CAPABILITY, handlers.length > 0) && { handlers }),
    ...(isSupported(ALERTS_CAPABILITY, hasReceivers(alerts)) && { alerts }),
  }
}

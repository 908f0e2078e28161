// The guards of `up`. Each is a pure function of what was observed, and their order is that in which
// the user sees warnings and questions. The first refusal ends the command.

import { judgeMounts } from '../../mounts/judge-mounts.ts'
import { checkTakeOver } from '../../take-over/check-take-over.ts'
import { checkComposeOnOtherHosts } from '../../take-over/other-hosts.ts'
import { warnOfUntriedBackup } from '../guards/backup-warnings.ts'
import { warnOfChangedVolumes } from '../guards/changed-volumes.ts'
import { refuseSelectionConflicts } from '../guards/check-selection.ts'
import { refuseDuplicateVolumes, refuseMissingVolumes } from '../guards/check-volumes.ts'
import { checkNetworks } from '../guards/choose-networks.ts'
import { refuseCutCallers } from '../guards/cut-callers.ts'
import { warnOfEmptyValues } from '../guards/empty-values.ts'
import { warnOfFewMembers } from '../guards/few-members.ts'
import { refuseNewerKeys } from '../guards/newer-keys.ts'
import { refuseBypasses, warnOfPlainPorts } from '../guards/plain-ports.ts'
import { refuseImpossibleRenewal } from '../guards/renew-volumes.ts'
import { warnOfSkippedChanges } from '../guards/skipped-changes.ts'
import { refuseStaleVolumes } from '../guards/stale-volumes.ts'
import { warnOfUnmetStandby } from '../guards/standby-warnings.ts'
import type { ObservedCluster, ObservedEngine } from '../observe/observe-cluster.ts'
import type { ObservedUp } from '../observe/observe-deploy.ts'
import { offerToRemoveOrphans, warnOfExitedOneOffs, warnOfKeptOrphans } from '../orphans.ts'
import { refuseTakenPort } from '../ports/check-ports.ts'
import { refuseBrokenRoutes } from '../routes/resolve-ingress.ts'
import { refuseMissingVariables } from '../variables/missing-variables.ts'
import { refusal, type UpVerdict } from './verdict.ts'

const applyRules =
  <Observed>(rules: readonly ((observed: Observed) => readonly UpVerdict[])[]) =>
  (observed: Observed): UpVerdict[] =>
    rules.flatMap((rule) => rule(observed))

const passOnRefusalOfNode = ({ previewRefusal }: ObservedUp): UpVerdict[] =>
  previewRefusal ? [refusal(previewRefusal)] : []

/** Before `up` starts a node. */
export const judgeEngine = applyRules<ObservedEngine>([checkTakeOver])

/** Before `up` builds or pulls. */
export const judgeCluster = applyRules<ObservedCluster>([
  checkComposeOnOtherHosts,
  refuseMissingVolumes,
  refuseDuplicateVolumes,
  warnOfChangedVolumes,
  refuseMissingVariables,
  warnOfEmptyValues,
  checkNetworks,
  refuseSelectionConflicts,
  offerToRemoveOrphans,
])

/** Before `up` sends a file or changes a service. */
export const judgeDeploy = applyRules<ObservedUp>([
  judgeMounts,
  refuseNewerKeys,
  refuseStaleVolumes,
  refuseBrokenRoutes,
  refuseBypasses,
  refuseCutCallers,
  refuseTakenPort,
  refuseImpossibleRenewal,
  passOnRefusalOfNode,
  warnOfUnmetStandby,
  warnOfFewMembers,
  warnOfUntriedBackup,
  warnOfPlainPorts,
  warnOfSkippedChanges,
  warnOfExitedOneOffs,
  warnOfKeptOrphans,
])

// The guards of `up`. Each is a pure function of what was observed, and their order is that in which
// the user sees warnings and questions. The first refusal ends the command.

import { judgeMounts } from '../../mounts/judge-mounts.ts'
import { refuseTakenPort } from '../../ports/check-ports.ts'
import { refuseBypasses, warnOfPlainPorts } from '../../routes/plain-ports.ts'
import { refuseBrokenRoutes } from '../../routes/resolve-ingress.ts'
import { checkTakeOver } from '../../take-over/check-take-over.ts'
import { checkComposeOnOtherHosts } from '../../take-over/other-hosts.ts'
import { refuseMissingVariables } from '../../variables/missing-variables.ts'
import type { ObservedCluster, ObservedEngine, ObservedUp } from '../observe.ts'
import { offerToRemoveOrphans, warnOfExitedOneOffs, warnOfKeptOrphans } from '../orphans.ts'
import { refuseImpossibleRenewal } from '../renew-volumes.ts'
import { checkNetworks, refuseCutCallers } from './networks.ts'
import { refuseSelectionConflicts } from './selection.ts'
import { refusal, type UpVerdict } from './verdict.ts'
import { refuseNewerKeys, warnOfOtherVersions } from './versions.ts'
import {
  refuseDuplicateVolumes,
  refuseMissingVolumes,
  refuseStaleVolumes,
  warnOfChangedVolumes,
} from './volumes.ts'
import {
  warnOfEmptyValues,
  warnOfFewMembers,
  warnOfMissingArchive,
  warnOfSkippedChanges,
  warnOfUnmetStandby,
  warnOfUntriedBackup,
} from './warnings.ts'

const applyRules =
  <Observed>(rules: readonly ((observed: Observed) => readonly UpVerdict[])[]) =>
  (observed: Observed): UpVerdict[] =>
    rules.flatMap((rule) => rule(observed))

const passOnRefusalOfNode = ({ previewRefusal }: ObservedUp): UpVerdict[] =>
  previewRefusal ? [refusal(previewRefusal)] : []

/** Before `up` starts a node. */
export const judgeEngine = applyRules<ObservedEngine>([
  ({ copiedRecipes }) => copiedRecipes,
  checkTakeOver,
])

/** Before `up` upgrades the node, builds or pulls. */
export const judgeCluster = applyRules<ObservedCluster>([
  warnOfOtherVersions,
  checkComposeOnOtherHosts,
  ({ replication }) => replication?.verdicts ?? [],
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
  warnOfMissingArchive,
  warnOfPlainPorts,
  warnOfSkippedChanges,
  warnOfExitedOneOffs,
  warnOfKeptOrphans,
])

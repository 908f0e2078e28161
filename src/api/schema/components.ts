// Every schema of the API under its OpenAPI component name. The names are public.
// The server imports only types from here, so the response schemas are not even constructed until
// a client requests /v1/openapi.json.

import { SecretRequestSchema } from '../../cluster/secret/replace/messages.ts'
import type { InferReadonly } from '../../lib/described-schemas.ts'
import { ConversionRequestSchema, ConversionSchema } from '../../spec/service/folder-conversion.ts'
import { VolumeSetsSchema } from '../../spec/service/volume-sets.ts'
import { PreviousLogSchema } from '../../spec/task/previous-log.ts'
import { TaskStatusSchema } from '../../spec/task/status.ts'
import { HostSchema, ReplicaSchema } from '../../views/schema/placement.ts'
import { ClusterProblemSchema } from '../../views/schema/problem.ts'
import { ReleaseSchema } from '../../views/schema/release.ts'
import { ProjectServiceSchema } from '../../views/schema/service.ts'
import * as archives from './archives.ts'
import * as catalog from './catalog.ts'
import { ProblemSchema } from './common.ts'
import * as events from './events.ts'
import * as history from './history.ts'
import * as images from './images.ts'
import * as keys from './keys.ts'
import * as node from './node.ts'
import * as policies from './policies.ts'
import * as projects from './projects.ts'
import * as releases from './releases.ts'
import * as replicas from './replicas.ts'
import * as requests from './requests.ts'
import { RisksReportedSchema, RisksSchema } from './risks.ts'

export const components = {
  Member: catalog.MemberSchema,
  Members: catalog.MembersSchema,
  Service: catalog.ServiceSchema,
  Services: catalog.ServicesSchema,
  CatalogReplica: replicas.CatalogReplicaSchema,
  CatalogReplicas: replicas.CatalogReplicasSchema,
  Leaders: catalog.LeadersSchema,
  Lead: catalog.LeadSchema,
  Names: catalog.NamesSchema,
  Child: TaskStatusSchema,
  Children: node.ChildrenSchema,
  Partition: node.PartitionSchema,
  Node: node.NodeSchema,
  LogLine: node.LogLineSchema,
  Channels: node.ChannelsSchema,
  Keys: node.KeysSchema,
  ReplaceSecret: keys.ReplaceSecretBodySchema,
  IngressKeys: keys.IngressKeysSchema,
  ReplacedSecret: keys.ReplacedSecretSchema,
  Rejoin: keys.RejoinBodySchema,
  SecretRequest: SecretRequestSchema,
  Health: node.HealthSchema,
  Problem: ProblemSchema,
  Event: events.EventSchema,
  Events: events.EventsSchema,
  Raise: requests.EmitEventBodySchema,
  Ask: requests.QueryBodySchema,
  Answer: events.QueryAnswerSchema,
  Answers: events.QueryAnswersSchema,
  AskRecord: events.QueryRecordSchema,
  Handler: events.HandlerSchema,
  Handlers: events.HandlersSchema,
  ProjectService: ProjectServiceSchema,
  Projects: projects.ProjectsSchema,
  ProjectState: projects.ProjectStateSchema,
  ProjectUp: requests.ProjectUpBodySchema,
  Host: HostSchema,
  Replica: ReplicaSchema,
  Hosts: projects.HostsSchema,
  HostOrder: requests.HostUpdateBodySchema,
  HostSettings: node.HostSettingsSchema,
  HostSettingsChange: requests.HostSettingsBodySchema,
  VolumesForget: requests.VolumesForgetBodySchema,
  VolumeMove: requests.VolumeMoveBodySchema,
  VolumeImport: requests.VolumeImportBodySchema,
  VolumeName: requests.VolumeBodySchema,
  Promotion: requests.PromotionBodySchema,
  VolumeCopy: requests.VolumeCopyBodySchema,
  TransferId: requests.TransferBodySchema,
  TransferResult: projects.TransferResultSchema,
  VolumeConvert: ConversionRequestSchema,
  Conversion: ConversionSchema,
  VolumeSets: VolumeSetsSchema,
  SetSnapshot: archives.SetSnapshotBodySchema,
  SetImport: archives.SetImportBodySchema,
  SetImportResult: archives.SetImportResultSchema,
  Kv: projects.KvSchema,
  KvPut: requests.KvPutBodySchema,
  Moments: history.TimelineSchema,
  Usage: history.UsageSchema,
  PreviousLog: PreviousLogSchema,
  PreviousLogsDelete: requests.PreviousLogsDeleteBodySchema,
  ProjectReplicas: requests.ProjectReplicasBodySchema,
  ProjectFiles: requests.ProjectFilesBodySchema,
  ServiceFiles: projects.ServiceFilesSchema,
  ProjectRevert: requests.ProjectRevertBodySchema,
  ProjectRollback: requests.ProjectRollbackBodySchema,
  ProjectPlace: requests.ProjectPlaceBodySchema,
  OneOffHost: projects.OneOffHostSchema,
  ProjectReserve: requests.ProjectReserveBodySchema,
  OneOffReservation: projects.OneOffReservationSchema,
  ProjectScale: requests.ProjectScaleBodySchema,
  ImageNames: images.ImageNamesBodySchema,
  DeployedImages: images.DeployedImagesSchema,
  ObtainedImages: images.ObtainedImagesBodySchema,
  ImageFetch: images.ImageFetchBodySchema,
  ImageLogins: images.ImageLoginsBodySchema,
  RegistryLogin: images.RegistryLoginSchema,
  ProjectPreview: requests.ProjectPreviewBodySchema,
  UpPreview: releases.UpPreviewSchema,
  ClusterProblem: ClusterProblemSchema,
  Alerts: policies.AlertsSchema,
  AlertTest: policies.AlertTestSchema,
  Jobs: policies.JobsSchema,
  JobRequest: policies.JobRequestSchema,
  Release: ReleaseSchema,
  Releases: releases.ReleasesSchema,
  Risks: RisksSchema,
  RisksReported: RisksReportedSchema,
}

export type ComponentName = keyof typeof components

/** The type of a request or response body, such as `ApiBody<'Members'>`. */
export type ApiBody<Name extends ComponentName> = InferReadonly<(typeof components)[Name]>

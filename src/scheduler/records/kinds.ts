// Every kind of record in the table that hosts share. Hosts of different releases read them, so
// prefixes and stored names are fixed. The exports of this file are the list that `find-kind.ts` uses.

import * as v from 'valibot'
import { partlyChecked, UnixTimeSchema } from '../../lib/json-schemas.ts'
import { AcmeDnsSchema } from '../../spec/ingress/acme-dns.ts'
import {
  type FolderConversion,
  StoredConversionSchema,
} from '../../spec/service/folder-conversion.ts'
import { AlertSettingsSchema } from '../../spec/service/policies.ts'
import { ProjectHandlersSchema } from '../../spec/service/project-handlers.ts'
import { withValidHostNetwork, withValidMemberships } from '../addresses/stored-networks.ts'
import {
  HandoverDoneSchema,
  HandoverSchema,
  HostCustodySchema,
  ProtectionSchema,
} from '../custody/records.ts'
import { ServiceImagesSchema } from '../images/records.ts'
import {
  AcmeAccountSchema,
  CertificateSchema,
  OrderBudgetSchema,
  OrderFailureSchema,
} from '../ingress/certificate-records.ts'
import { ProxyReportSchema, ServiceRoutesSchema } from '../ingress/route-records.ts'
import {
  AlertRecordSchema,
  AutoscaleRecordSchema,
  ScheduleRecordSchema,
} from '../policy-records.ts'
import {
  DeploySchema,
  isHistoryName,
  KeptSpecSchema,
  ReleaseSchema,
  splitHistoryName,
} from '../releases/release.ts'
import type {
  HostRecord,
  HostSpec,
  MoveRequest,
  RunLog,
  ServiceRecord,
  ServiceTombstone,
} from '../state.ts'
import {
  isServiceTombstone,
  StoredHostSchema,
  StoredHostSpecSchema,
  StoredMoveSchema,
  StoredNoticeSchema,
  StoredRunLogSchema,
  StoredServiceSchema,
  StoredVolumeSchema,
} from '../stored-records.ts'
import { defineRecord } from './define-record.ts'
import { convertHost, convertHostSpec, convertMove, convertService } from './stored-names.ts'

// Services and hosts

export const serviceCodec = defineRecord<ServiceRecord, ServiceRecord | ServiceTombstone>({
  prefix: 'service/',
  schema: StoredServiceSchema,
  convert: convertService,
  dropInvalidParts: withValidMemberships,
  isTombstone: isServiceTombstone,
  needsWholeProject: true,
})

export const hostCodec = defineRecord<HostRecord>({
  prefix: 'host/',
  schema: StoredHostSchema,
  convert: convertHost,
  dropInvalidParts: withValidHostNetwork,
})

export const hostSpecCodec = defineRecord<HostSpec>({
  prefix: 'order/',
  schema: StoredHostSpecSchema,
  convert: convertHostSpec,
})

export const moveCodec = defineRecord<MoveRequest>({
  prefix: 'move/',
  schema: StoredMoveSchema,
  convert: convertMove,
  isTransient: true,
})

export const noticeCodec = defineRecord({
  prefix: 'notice/',
  schema: StoredNoticeSchema,
  isTransient: true,
})

/** `reported/TOPIC`: what a command has last told a user, so that the next one does not repeat it. */
export const reportedCodec = defineRecord({
  prefix: 'reported/',
  schema: v.object({ digest: v.string() }),
  isKeptIfInvalid: true,
})

export const runLogCodec = defineRecord({
  prefix: 'run/',
  schema: partlyChecked<RunLog>(StoredRunLogSchema),
  needsWholeProject: true,
})

export const settingCodec = defineRecord({
  prefix: 'setting/',
  schema: v.string(),
  isKeptIfInvalid: true,
})

export const handlersCodec = defineRecord({
  prefix: 'handlers/',
  schema: v.pipe(ProjectHandlersSchema, v.readonly()),
  isKeptIfInvalid: true,
})

// Volumes

export const volumeCodec = defineRecord({ prefix: 'volume/', schema: StoredVolumeSchema })

export const custodyCodec = defineRecord({ prefix: 'custody/', schema: HostCustodySchema })

export const protectionCodec = defineRecord({ prefix: 'protection/', schema: ProtectionSchema })

export const conversionCodec = defineRecord<FolderConversion>({
  prefix: 'conversion/',
  schema: StoredConversionSchema,
})

export const handoverCodec = defineRecord({ prefix: 'handover/', schema: HandoverSchema })

export const handoverDoneCodec = defineRecord({
  prefix: 'handover-done/',
  schema: HandoverDoneSchema,
})

// History

export const releaseCodec = defineRecord({
  prefix: 'release/',
  schema: ReleaseSchema,
  acceptsName: isHistoryName,
})

export const keptSpecCodec = defineRecord({
  prefix: 'release-spec/',
  schema: KeptSpecSchema,
  acceptsName: (name, { spec }) =>
    isHistoryName(name) && splitHistoryName(name).id === spec.version,
})

export const deployCodec = defineRecord({
  prefix: 'deploy/',
  schema: DeploySchema,
  isKeptIfInvalid: true,
})

export const imagesCodec = defineRecord({
  prefix: 'image/',
  schema: ServiceImagesSchema,
  isKeptIfInvalid: true,
})

// Policies

export const autoscaleCodec = defineRecord({ prefix: 'autoscale/', schema: AutoscaleRecordSchema })

export const scheduleCodec = defineRecord({ prefix: 'schedule/', schema: ScheduleRecordSchema })

/** `schedule-request/PROJECT/SERVICE`: a user asks for a run. */
export const runRequestCodec = defineRecord({
  prefix: 'schedule-request/',
  schema: v.object({ at: UnixTimeSchema }),
  isTransient: true,
  isKeptIfInvalid: true,
})

/** `schedule-vote/PROJECT/SERVICE/HOST`: written only by that host. */
export const voteCodec = defineRecord({
  prefix: 'schedule-vote/',
  schema: v.object({ run: v.string(), host: v.string() }),
  isTransient: true,
  isKeptIfInvalid: true,
})

export const alertSettingsCodec = defineRecord({
  prefix: 'alerts/',
  schema: AlertSettingsSchema,
  isKeptIfInvalid: true,
})

export const alertCodec = defineRecord({
  prefix: 'alert/',
  schema: AlertRecordSchema,
  isTransient: true,
  isKeptIfInvalid: true,
})

/** `alert-error/RECEIVER`: why the last attempt of any host has failed. */
export const alertErrorCodec = defineRecord({
  prefix: 'alert-error/',
  schema: v.object({ error: v.string() }),
  isTransient: true,
  isKeptIfInvalid: true,
})

// Ingress

export const routeCodec = defineRecord({ prefix: 'route/', schema: ServiceRoutesSchema })

export const acmeDnsCodec = defineRecord({ prefix: 'acme-dns/', schema: AcmeDnsSchema })

export const proxyReportCodec = defineRecord({
  prefix: 'proxy/',
  schema: ProxyReportSchema,
  isKeptIfInvalid: true,
})

/** `floating/HOST`: what the script of the floating address sees there. `other` answers for it. */
export const floatingReportCodec = defineRecord({
  prefix: 'floating/',
  schema: v.object({
    address: v.string(),
    state: v.string(),
    mac: v.string(),
    other: v.optional(v.pipe(v.string(), v.regex(/^[\da-f:]{17}$/))),
  }),
  isKeptIfInvalid: true,
})

export const certificateCodec = defineRecord({ prefix: 'certificate/', schema: CertificateSchema })

export const orderFailureCodec = defineRecord({
  prefix: 'certificate-failure/',
  schema: OrderFailureSchema,
  isKeptIfInvalid: true,
})

export const acmeAccountCodec = defineRecord({ prefix: 'acme-account/', schema: AcmeAccountSchema })

export const orderBudgetCodec = defineRecord({
  prefix: 'acme-budget/',
  schema: OrderBudgetSchema,
  isKeptIfInvalid: true,
})

/** `local-authority/ID`: a root for local names and its key, both in PEM. */
export const localAuthorityCodec = defineRecord({
  prefix: 'local-authority/',
  schema: v.object({
    root: v.string(),
    key: v.string(),
    createdAt: UnixTimeSchema,
    secretId: v.optional(v.string()),
  }),
})

/** `retired-key/ID`: a former key of the ACME account, which the authority at `directory` may still accept. */
export const retiredKeyCodec = defineRecord({
  prefix: 'retired-key/',
  schema: v.object({ key: v.string(), directory: v.string() }),
})

// Every kind of record in the table that hosts share. Hosts of different versions read them, so
// prefixes and stored names are fixed. The exports of this file are the list that `find-kind.ts` uses.
// `unknown-content.ts` explains the choices for `onUnknown`.

import * as v from 'valibot'
import { UnixTimeSchema } from '../../lib/json-schemas.ts'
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
  LocalAuthoritySchema,
  OrderBudgetSchema,
  OrderFailureSchema,
  RetiredKeySchema,
} from '../ingress/certificate-records.ts'
import {
  FloatingReportSchema,
  ProxyReportSchema,
  ServiceRoutesSchema,
} from '../ingress/route-records.ts'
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
import { decodedAs, defineRecord } from './define-record.ts'
import { convertHost, convertHostSpec, convertMove, convertService } from './stored-names.ts'

// Services and hosts

export const serviceCodec = defineRecord<ServiceRecord, ServiceRecord | ServiceTombstone>(
  'service/',
  decodedAs(StoredServiceSchema),
  {
    onUnknown: 'constrain',
    convert: convertService,
    dropInvalidParts: withValidMemberships,
    isTombstone: isServiceTombstone,
    needsWholeProject: true,
  },
)

export const hostCodec = defineRecord('host/', decodedAs<HostRecord>(StoredHostSchema), {
  onUnknown: 'ignore',
  convert: convertHost,
  dropInvalidParts: withValidHostNetwork,
})

/** Each field is an order of its own. Without the record, a drain would end and a removed host return. */
export const hostSpecCodec = defineRecord('order/', decodedAs<HostSpec>(StoredHostSpecSchema), {
  onUnknown: 'ignore',
  convert: convertHostSpec,
})

export const moveCodec = defineRecord('move/', decodedAs<MoveRequest>(StoredMoveSchema), {
  onUnknown: 'withhold',
  convert: convertMove,
  isTransient: true,
})

export const noticeCodec = defineRecord('notice/', StoredNoticeSchema, {
  onUnknown: 'ignore',
  isTransient: true,
})

/** `reported/TOPIC`: what a command has last told a user, so that the next one does not repeat it. */
export const reportedCodec = defineRecord('reported/', v.object({ digest: v.string() }), {
  onUnknown: 'ignore',
  isKeptIfInvalid: true,
})

export const runLogCodec = defineRecord('run/', decodedAs<RunLog>(StoredRunLogSchema), {
  onUnknown: 'ignore',
  needsWholeProject: true,
})

/** Each setting is a text in a record of its own, and a host reads only the names that it knows. */
export const settingCodec = defineRecord('setting/', v.string(), {
  onUnknown: 'ignore',
  isKeptIfInvalid: true,
})

export const handlersCodec = defineRecord(
  'handlers/',
  v.pipe(ProjectHandlersSchema, v.readonly()),
  {
    onUnknown: { skipItemsOf: '' },
    isKeptIfInvalid: true,
  },
)

// Volumes

/** In an unknown state the volume is kept, and its replicas wait for a user. */
export const volumeCodec = defineRecord('volume/', StoredVolumeSchema, {
  onUnknown: { readValueAs: { state: 'restored', isRewound: true } },
})

export const custodyCodec = defineRecord('custody/', HostCustodySchema, { onUnknown: 'ignore' })

/** Its `standby` is that of the services, and a host that they rule out gets no copy and takes none over. */
export const protectionCodec = defineRecord('protection/', ProtectionSchema, {
  onUnknown: 'constrain',
})

/** The host that has written it carries it out. In an unknown phase it counts as unfinished. */
export const conversionCodec = defineRecord<FolderConversion>(
  'conversion/',
  StoredConversionSchema,
  {
    onUnknown: 'ignore',
  },
)

/** Without the record, the former host would start the service on its old data. */
export const handoverCodec = defineRecord('handover/', HandoverSchema, { onUnknown: 'refuse' })

export const handoverDoneCodec = defineRecord('handover-done/', HandoverDoneSchema, {
  onUnknown: 'ignore',
})

// History

export const releaseCodec = defineRecord('release/', ReleaseSchema, {
  onUnknown: 'ignore',
  acceptsName: isHistoryName,
})

export const keptSpecCodec = defineRecord('release-spec/', KeptSpecSchema, {
  onUnknown: 'constrain',
  acceptsName: (name, { spec }) =>
    isHistoryName(name) && splitHistoryName(name).id === spec.version,
})

export const deployCodec = defineRecord('deploy/', DeploySchema, {
  onUnknown: 'ignore',
  isKeptIfInvalid: true,
})

export const imagesCodec = defineRecord('image/', ServiceImagesSchema, {
  onUnknown: 'ignore',
  isKeptIfInvalid: true,
})

// Policies

export const autoscaleCodec = defineRecord('autoscale/', AutoscaleRecordSchema, {
  onUnknown: 'ignore',
})

/** Without the record, a run would begin a second time. */
export const scheduleCodec = defineRecord('schedule/', ScheduleRecordSchema, {
  onUnknown: 'constrain',
})

/** `schedule-request/PROJECT/SERVICE`: a user asks for a run. */
export const runRequestCodec = defineRecord('schedule-request/', v.object({ at: UnixTimeSchema }), {
  onUnknown: 'withhold',
  isTransient: true,
  isKeptIfInvalid: true,
})

/** `schedule-vote/PROJECT/SERVICE/HOST`: written only by that host. */
export const voteCodec = defineRecord(
  'schedule-vote/',
  v.object({ run: v.string(), host: v.string() }),
  { onUnknown: 'ignore', isTransient: true, isKeptIfInvalid: true },
)

export const alertSettingsCodec = defineRecord('alerts/', AlertSettingsSchema, {
  onUnknown: { skipItemsOf: 'destinations' },
  isKeptIfInvalid: true,
})

export const alertCodec = defineRecord('alert/', AlertRecordSchema, {
  onUnknown: 'ignore',
  isTransient: true,
  isKeptIfInvalid: true,
})

/** `alert-error/RECEIVER`: why the last attempt of any host has failed. */
export const alertErrorCodec = defineRecord('alert-error/', v.object({ error: v.string() }), {
  onUnknown: 'ignore',
  isTransient: true,
  isKeptIfInvalid: true,
})

// Ingress

/** A route keeps its URL, or a shorter one would serve that without its guards. */
export const routeCodec = defineRecord('route/', ServiceRoutesSchema, {
  onUnknown: { disableItemsOf: 'routes' },
})

/** Without the record, the host would order the project's certificates by HTTP-01. */
export const acmeDnsCodec = defineRecord('acme-dns/', AcmeDnsSchema, { onUnknown: 'refuse' })

export const proxyReportCodec = defineRecord('proxy/', ProxyReportSchema, {
  onUnknown: 'ignore',
  isKeptIfInvalid: true,
})

export const floatingReportCodec = defineRecord('floating/', FloatingReportSchema, {
  onUnknown: 'ignore',
  isKeptIfInvalid: true,
})

export const certificateCodec = defineRecord('certificate/', CertificateSchema, {
  onUnknown: 'ignore',
})

export const orderFailureCodec = defineRecord('certificate-failure/', OrderFailureSchema, {
  onUnknown: 'ignore',
  isKeptIfInvalid: true,
})

export const acmeAccountCodec = defineRecord('acme-account/', AcmeAccountSchema, {
  onUnknown: 'ignore',
})

export const orderBudgetCodec = defineRecord('acme-budget/', OrderBudgetSchema, {
  onUnknown: 'ignore',
  isKeptIfInvalid: true,
})

export const localAuthorityCodec = defineRecord('local-authority/', LocalAuthoritySchema, {
  onUnknown: 'ignore',
})

export const retiredKeyCodec = defineRecord('retired-key/', RetiredKeySchema, {
  onUnknown: 'ignore',
})

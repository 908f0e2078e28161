// The records that say which host has the current data of a volume. The stored names are the same.
// docs/internals/custody.md explains them.

import * as v from 'valibot'
import {
  dictionary,
  FiniteNumberSchema,
  IntegerSchema,
  readonlyArray,
  StoredStepsSchema,
  StringListSchema,
  UnixTimeSchema,
} from '../../lib/json-schemas.ts'
import type { Advice } from '../../lib/steps.ts'
import type { FolderConversion } from '../../spec/service/folder-conversion.ts'
import { StandbySchema } from '../../spec/service/standby.ts'
import { VOLUME_NAME_PATTERN } from '../../spec/service/volume-copies.ts'

/** It becomes part of a volume's name, and so of a path. */
const NameSchema = v.pipe(v.string(), v.regex(VOLUME_NAME_PATTERN))

const DataVolumeSchema = v.object({
  name: NameSchema,
  /** As in its `VolumeRecord`. Absent if no service has used it. */
  service: v.optional(v.string()),
  anonymous: v.optional(
    v.object({ number: IntegerSchema, target: v.string(), byImage: v.boolean() }),
  ),
})

export type DataVolume = v.InferOutput<typeof DataVolumeSchema>

const transferEntries = {
  id: NameSchema,
  volumes: readonlyArray(DataVolumeSchema),
  generation: IntegerSchema,
  /** The id of a host. */
  to: v.string(),
  at: UnixTimeSchema,
}

const WaitingImportSchema = v.object({
  name: NameSchema,
  id: NameSchema,
  generation: IntegerSchema,
})

/** A complete incoming volume, which replaces that generation when the rest of its set has arrived. */
export type WaitingImport = v.InferOutput<typeof WaitingImportSchema>

export const HandoverSchema = v.object({
  ...transferEntries,
  from: v.string(),
  via: v.picklist(['move', 'promotion', 'import']),
  /** For a promotion: whether the host has decided on it, and not a user. */
  isFailover: v.optional(v.boolean()),
  /** For an import: the volumes that have arrived under another id. */
  earlier: v.optional(readonlyArray(WaitingImportSchema)),
  /** For a promotion: the copy that takes over. Otherwise the data is in the incoming volumes of `id`. */
  copy: v.optional(
    v.object({
      series: NameSchema,
      /** 0 if it is not known. */
      takenAt: v.pipe(UnixTimeSchema, v.integer()),
      /** The data is in the superseded volumes of the handover `series`. Only `to` reads this. */
      isSuperseded: v.optional(v.boolean()),
      /** As in `StandbyCopy`. */
      isFinal: v.optional(v.boolean()),
    }),
  ),
})

/** `handover/ID`: from now on `to` has the volumes. It is written once, and never changed. */
export type Handover = v.InferOutput<typeof HandoverSchema>

/** `handover-done/ID/HOST`: that host has installed the new data, or has set its old data aside. */
export const HandoverDoneSchema = v.object({ at: UnixTimeSchema })

export const MOVE_PHASES = [
  'checking',
  'copying',
  'stopping',
  'committing',
  'done',
  'failed',
] as const

const DataMoveSchema = v.object({
  ...transferEntries,
  phase: v.picklist(MOVE_PHASES),
  /** It stops a member even if its service needs it. */
  allowsOutage: v.optional(v.boolean()),
  pass: v.optional(IntegerSchema),
  totalBytes: v.optional(FiniteNumberSchema),
  sentBytes: v.optional(FiniteNumberSchema),
  error: v.optional(v.string()),
  /** What to do about `error`. */
  steps: StoredStepsSchema,
})

/** `generation` is that of the handover in which it ends. */
export type DataMove = v.InferOutput<typeof DataMoveSchema>

const CopySchema = v.object({
  /** It has everything that was written before this time. */
  takenAt: UnixTimeSchema,
  sentBytes: FiniteNumberSchema,
  pauseMs: FiniteNumberSchema,
  /** It was taken after the services had stopped, and none has run since. */
  isFinal: v.optional(v.boolean()),
  /** The `attempts` of its series, as they were on the disk when it was taken. */
  attempt: v.optional(IntegerSchema),
})

export type StandbyCopy = v.InferOutput<typeof CopySchema>

const StandbySeriesSchema = v.object({
  ...transferEntries,
  /** Absent while no host fits. */
  to: v.optional(v.string()),
  /** The latest complete one. */
  copy: v.optional(CopySchema),
  /** How many copies were begun. */
  attempts: v.optional(IntegerSchema),
  error: v.optional(v.string()),
  /** What to do about `error`. */
  steps: StoredStepsSchema,
  /** The last `count` attempts needed a longer pause than `maxPause`, the latest at `at`. */
  overrun: v.optional(
    v.object({ at: UnixTimeSchema, count: IntegerSchema, maxPause: FiniteNumberSchema }),
  ),
  /** A service was failing when it last ran, so its data must not replace the copy unasked. */
  failing: v.optional(v.object({ service: v.string(), isCrashLoop: v.boolean() })),
  /** A volume was lost, so one of its name must not overwrite the copy. */
  isEnded: v.optional(v.boolean()),
})

/** The copies of one generation of some volumes on one host. */
export type StandbySeries = v.InferOutput<typeof StandbySeriesSchema>

/** Differs after each start of a host's node, and after each time that it was in a minority. */
const SessionSchema = v.object({
  member: v.string(),
  cutOffs: IntegerSchema,
  /** As in its `HostCustody`. A change of this is no new session. */
  relaxedAt: v.optional(UnixTimeSchema),
})

export type HostSession = v.InferOutput<typeof SessionSchema>

export const ProtectionSchema = v.object({
  project: v.string(),
  standby: v.optional(StandbySchema),
})

/** `protection/VOLUME`: what the last `up` of that project has asked for. */
export type Protection = v.InferOutput<typeof ProtectionSchema>

const CommitmentSchema = v.object({
  volume: NameSchema,
  standby: StandbySchema,
  /** Since when the `protectionLevel` is to be lower. The host of the copy has yet to confirm it. */
  relaxing: v.optional(v.object({ level: IntegerSchema, at: UnixTimeSchema })),
})

/** The policy by which the host of a volume holds back its replicas. */
export type Commitment = v.InferOutput<typeof CommitmentSchema>

export const HostCustodySchema = v.object({
  /** Those from this host. The latest comes last, as in `standbys`. */
  moves: readonlyArray(DataMoveSchema),
  standbys: readonlyArray(StandbySeriesSchema),
  /** The promotions and imports that this host has decided on. Each becomes a handover once it is on the disk. */
  promotions: v.optional(readonlyArray(HandoverSchema)),
  imports: v.optional(readonlyArray(WaitingImportSchema)),
  /** How far the latest exports have come that this host makes together with others. */
  exports: v.optional(readonlyArray(v.object({ id: NameSchema, step: IntegerSchema }))),
  commitments: v.optional(readonlyArray(CommitmentSchema)),
  /** When it last began to relax one. It only grows. */
  relaxedAt: v.optional(UnixTimeSchema),
  /** The volumes whose replicas are stopped for a copy. */
  stopped: StringListSchema,
  /** The sets of volumes for whose copy the hook `before` has run, and `after` not yet. */
  owedHooks: v.optional(readonlyArray(readonlyArray(DataVolumeSchema))),
  cutOffs: IntegerSchema,
  isCutOff: v.boolean(),
  /** By host id. Whoever reads its own session here also has all handovers that this host had then. */
  seen: dictionary(SessionSchema),
  /** By volume: the session in which a user has agreed to start without word of the other host. */
  accepted: dictionary(SessionSchema),
  /** By the id of a handover or series: why this host has not done its part, or not failed over. */
  errors: dictionary(v.string()),
  errorSteps: v.optional(dictionary(StoredStepsSchema)),
  /** The latest requests that this host has refused. `request` follows "to". */
  refusals: v.optional(
    readonlyArray(
      v.object({
        id: NameSchema,
        request: v.string(),
        reason: v.string(),
        steps: StoredStepsSchema,
      }),
    ),
  ),
  /** By series: why its copy on this host would not take over from a lost host. */
  obstacles: v.optional(dictionary(v.string())),
  obstacleSteps: v.optional(dictionary(StoredStepsSchema)),
  /** By series: when this host promotes its copy, unless the data's host returns. */
  failovers: v.optional(dictionary(UnixTimeSchema)),
  /** By series: the last `attempt` whose copy has come here. A restored host may overwrite its own record, but not this. */
  received: v.optional(dictionary(IntegerSchema)),
  /** By series that has ended: when its copy on this host was taken, or 0 if it is incomplete. */
  outdated: v.optional(dictionary(UnixTimeSchema)),
})

/** `custody/HOST`: written only by that host. */
export type HostCustody = v.InferOutput<typeof HostCustodySchema>

export const EMPTY_CUSTODY: HostCustody = {
  moves: [],
  standbys: [],
  stopped: [],
  cutOffs: 0,
  isCutOff: false,
  seen: {},
  accepted: {},
  errors: {},
}

export type CustodyState = {
  handovers: readonly Handover[]
  /** Has `ID/HOST`. */
  done: ReadonlySet<string>
  hosts: ReadonlyMap<string, HostCustody>
  /** By volume. */
  protections: ReadonlyMap<string, Protection>
  /** By volume. */
  conversions: ReadonlyMap<string, FolderConversion>
}

export const isUnfinished = ({ phase }: DataMove): boolean => phase !== 'done' && phase !== 'failed'

export const volumeNames = (volumes: readonly DataVolume[]): string[] =>
  volumes.map(({ name }) => name)

/** Why that host has not done its part of a handover, or has not failed over to a series. */
export const findError = (custody: HostCustody | undefined, id: string): Advice | undefined => {
  const text = custody?.errors[id]
  return text ? { text, steps: custody.errorSteps?.[id] } : undefined
}

/** Why that host's copy of a series would not take over. */
export const findPublishedObstacle = (
  custody: HostCustody | undefined,
  id: string,
): Advice | undefined => {
  const text = custody?.obstacles?.[id]
  return text ? { text, steps: custody.obstacleSteps?.[id] } : undefined
}

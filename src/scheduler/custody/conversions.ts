// Of a folder and the volume that it is converted to, only one may be mounted at any time.

import type { Table } from '../../cluster/store/table.ts'
import { projectOfKey, splitServiceKey } from '../../lib/replica-key.ts'
import type { Advice } from '../../lib/steps.ts'
import {
  awaitsUp,
  type FolderConversion,
  findSubpath,
  folderName,
  isConverting,
  listFolderMounts,
  toConvertStep,
} from '../../spec/service/folder-conversion.ts'
import { isOneOffSpec, type ServiceSpec } from '../../spec/service/service-spec.ts'
import { updateRecord } from '../records/define-record.ts'
import { conversionCodec } from '../records/kinds.ts'
import { type ClusterState, type ServiceEdit, volumeKey } from '../state.ts'
import { findHolder } from './handovers.ts'

type Subject = { conversion: FolderConversion; service: string; spec: ServiceSpec }

type ConversionRule = (subject: Subject, state: ClusterState) => Advice | false | undefined

const listSubjects = (state: ClusterState, serviceKey: string, spec: ServiceSpec): Subject[] => {
  const [project, service] = splitServiceKey(serviceKey)
  return [...state.custody.conversions.values()].flatMap((conversion) =>
    conversion.project === project ? { conversion, service, spec } : [],
  )
}

const mountsFolder = ({ spec, conversion }: Omit<Subject, 'service'>): boolean =>
  listFolderMounts(spec, conversion).length > 0

const mountsVolume = ({ spec, conversion }: Omit<Subject, 'service'>): boolean =>
  spec.placement.volumes.includes(conversion.volume)

const underWay: ConversionRule = (subject) =>
  isConverting(subject.conversion) &&
  (mountsFolder(subject) || mountsVolume(subject)) && {
    text: `${folderName(subject.conversion)} is being turned into a volume; try again when that has ended`,
  }

const outdatedFolder: ConversionRule = ({ conversion, spec }) =>
  conversion.phase === 'done' &&
  mountsFolder({ conversion, spec }) && {
    text: `this version mounts ${folderName(conversion)}, whose data is now in the volume ${conversion.volume}`,
    steps: [
      toConvertStep('for the change to the file', conversion),
      { text: 'to go back to the folder, add --cancel' },
    ],
  }

const unfinishedVolume: ConversionRule = ({ conversion, spec }) =>
  conversion.phase === 'failed' &&
  mountsVolume({ conversion, spec }) && {
    text: `the volume ${conversion.volume} lacks the current data of ${folderName(conversion)} (${conversion.error})`,
    steps: [toConvertStep('with the folder deployed, run', conversion, conversion.key)],
  }

/** Later on it is a lost volume like any other. */
const missingVolume: ConversionRule = ({ conversion, spec }, state) => {
  const { volume, key } = conversion
  if (!awaitsUp(conversion) || !mountsVolume({ conversion, spec })) return undefined
  const record = state.volumes.get(volumeKey(findHolder(state, volume) ?? '', volume))
  return (
    record?.state !== 'used' && {
      text: `the volume ${volume} is gone or incomplete`,
      steps: [toConvertStep('to copy the folder again', conversion, key)],
    }
  )
}

/** A mistyped name or target would start the service without its data. */
const otherMount: ConversionRule = ({ conversion, service, spec }) => {
  const { phase, switched, mounts, volume, key } = conversion
  if (phase !== 'done' || switched.includes(service)) return undefined
  const wrong = mounts.find(
    (mount) =>
      mount.service === service &&
      !spec.host.Mounts?.some(
        ({ Source, Target, VolumeOptions }) =>
          Source === volume &&
          Target === mount.target &&
          findSubpath(mount.subpath, VolumeOptions?.Subpath ?? '') === '',
      ),
  )
  return (
    wrong && {
      text: `its data for ${wrong.target} is in the volume ${key}, which this version does not mount there`,
      steps: [toConvertStep('for the change to the file', conversion)],
    }
  )
}

const RULES = [underWay, outdatedFolder, unfinishedVolume, missingVolume, otherMount]

/** Why this version of a service must not be deployed, with the next step. */
export const checkConversions = (
  state: ClusterState,
  serviceKey: string,
  spec: ServiceSpec,
): Advice | undefined =>
  listSubjects(state, serviceKey, spec).flatMap((subject) =>
    RULES.flatMap((rule) => rule(subject, state) || []),
  )[0]

/** The conversion for whose sake this version must not run. */
export const findHoldingConversion = (
  state: ClusterState,
  serviceKey: string,
  spec: ServiceSpec,
): FolderConversion | undefined =>
  listSubjects(state, serviceKey, spec).find((subject) => {
    const { phase } = subject.conversion
    const isFolderCurrent = phase === 'copying' || phase === 'failed'
    return (
      (!isFolderCurrent && mountsFolder(subject)) || (phase !== 'done' && mountsVolume(subject))
    )
  })?.conversion

/** No service mounts it yet, but it has to be kept like the volume of one. */
export const isAwaitedVolume = (state: ClusterState, name: string): boolean => {
  const conversion = state.custody.conversions.get(name)
  return conversion !== undefined && awaitsUp(conversion)
}

/** Notes the services that an `up` has given a converted volume. */
export const recordSwitches = (
  table: Table,
  state: ClusterState,
  edits: readonly ServiceEdit[],
): void => {
  const subjects = edits.flatMap(([key, { spec }]) => listSubjects(state, key, spec))
  for (const conversion of state.custody.conversions.values()) {
    const users = subjects.filter((each) => each.conversion === conversion && mountsVolume(each))
    const switched = [...new Set([...conversion.switched, ...users.map(({ service }) => service)])]
    if (users.length > 0)
      updateRecord(table, conversionCodec, conversion.volume, { ...conversion, switched })
  }
}

/** `down -v` deletes the volume, and then the folder is all that is left. */
export const forgetConversion = (table: Table, state: ClusterState, volume: string): void => {
  const conversion = state.custody.conversions.get(volume)
  if (!conversion) return
  const isDeployed = [...state.services].some(
    ([key, { spec, deleting }]) =>
      projectOfKey(key) === conversion.project &&
      !deleting &&
      !isOneOffSpec(spec) &&
      (mountsFolder({ conversion, spec }) || mountsVolume({ conversion, spec })),
  )
  if (!isDeployed) updateRecord(table, conversionCodec, volume, undefined)
}

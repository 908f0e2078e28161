// A change of what a service mounts, in words. Pure.

import type { NextStep } from '../../lib/steps.ts'
import { nameInFile } from '../../spec/service/members.ts'
import { isDeleted, isPathChange, type MountChange } from './compare-mounts.ts'
import { isNewVolume, type MountSource } from './mount-sources.ts'

export const describeChange = ({ service, host, target, from, to, held }: MountChange): string => {
  if (held !== undefined) {
    const old = isDeleted(held) ? '' : `; the old one is ${held} on its file system`
    return `${from?.name} on ${host} has been replaced since ${service} started, so ${service} is recreated with what is there now${old}`
  }
  if (!target) return `${service} no longer gets ${describeSource(from)} on ${host}`
  const gets = `${service} gets ${describeSource(to)} at ${target}`
  return from
    ? `${gets}, in place of ${describeSource(from)} on ${host}; no data is copied or deleted`
    : `${gets}; if the image has moved its data there, ${service} starts empty`
}

export const describeRefusal = (change: MountChange): string =>
  isPathChange(change) ? describeNewFolder(change) : describeEmptyVolume(change)

const describeNewFolder = ({ service, host, target, from, to, held }: MountChange): string =>
  [
    `${service} would get ${held ? 'an empty' : 'the new folder'} ${to?.name} at ${target}, in place of ${held ?? from?.name} on ${host}, which has its data`,
    held
      ? `that path begins at the root of its file system; to keep the data, move it back with mv -T, so that it replaces ${to?.name}`
      : `to keep the data, mount it as ${from?.name}:${target}${from?.isReadOnly ? ':ro' : ''}`,
    '',
  ].join('\n')

const describeEmptyVolume = ({ service, host, target, from, to }: MountChange): string =>
  [
    `${service} would start empty at ${target}, with ${describeSource(to)} in place of ${describeSource(from)} on ${host}, which has data`,
    from?.type === 'path'
      ? `to keep the data, mount that folder, or first convert it: see docs/data/volumes.md`
      : `to keep the data, mount a volume with name: ${nameInFile(from?.name.split('/')[0] ?? '')}`,
    '',
  ].join('\n')

export const adviseOfSwap = (change: MountChange): NextStep[] => [
  {
    text: `to run ${change.service} without that data, which stays on ${change.host}`,
    command: `serfnode up --allow-new-${change.to?.type === 'path' ? 'folders' : 'volumes'}`,
  },
]

const describeSource = (source: MountSource | undefined): string => {
  if (!source) return 'no mount'
  const { type, name, byImage } = source
  if (isNewVolume(source)) return `a new, empty volume${byImage ? ' of its image' : ''}`
  return { path: name, volume: `volume ${name}`, files: `a copy of ${name}`, tmpfs: 'a tmpfs' }[
    type
  ]
}

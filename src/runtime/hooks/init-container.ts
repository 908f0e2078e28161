// The container in which a `pre_start` hook runs.
import type { ContainerCreate, HostConfig } from '../../drivers/docker/container-types.ts'
import type { InitHook } from '../../spec/service/hooks.ts'
import { isAnonymousVolume, LABEL } from '../labels.ts'
import type { ObservedContainer } from '../observed-container.ts'

/**
 * As in Compose, it shares the volumes, the network and the variables of `replica`, which was
 * created from `body`. That includes its addresses, which are free while it does not run. Everything
 * else comes from the hook and its image.
 */
export const initContainerBody = (
  { command, user, privileged, working_dir, environment = [] }: InitHook,
  { index, image }: { index: number; image: string },
  replica: Pick<ObservedContainer, 'id' | 'mounts'>,
  { Env = [], HostConfig = {}, NetworkingConfig }: ContainerCreate,
): ContainerCreate => {
  const overridden = new Set(environment.map(variableName))
  const borrowed = replica.mounts.flatMap(({ Name = '' }) => (isAnonymousVolume(Name) ? Name : []))
  return {
    Image: image,
    ...(command && { Cmd: [...command] }),
    ...(user && { User: user }),
    ...(working_dir && { WorkingDir: working_dir }),
    Env: [...Env.filter((entry) => !overridden.has(variableName(entry))), ...environment],
    Healthcheck: { Test: ['NONE'] },
    Labels: {
      [LABEL.helper]: 'pre_start',
      [LABEL.initOf]: replica.id,
      [LABEL.hookIndex]: String(index),
      [LABEL.volumes]: borrowed.join(','),
    },
    HostConfig: {
      ...networkSettings(HostConfig),
      ...(privileged && { Privileged: true }),
      VolumesFrom: [replica.id],
    },
    ...(NetworkingConfig && { NetworkingConfig }),
  }
}

const networkSettings = ({ NetworkMode, Dns, DnsSearch, DnsOptions }: HostConfig): HostConfig => ({
  ...(NetworkMode && { NetworkMode }),
  ...(Dns && { Dns }),
  ...(DnsSearch && { DnsSearch }),
  ...(DnsOptions && { DnsOptions }),
})

const variableName = (entry: string): string => entry.split('=', 1)[0] ?? ''

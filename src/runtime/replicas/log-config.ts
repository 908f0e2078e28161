import type { ContainerInspect, HostConfig } from '../../drivers/docker/container-types.ts'

/** The log configuration that the engine gave the host's node, with rotation added so that no file grows forever. */
export const defaultLogConfig = ({ HostConfig }: ContainerInspect): HostConfig['LogConfig'] => {
  const { Type = '', Config } = HostConfig.LogConfig ?? {}
  if (Type !== 'json-file') return undefined
  return { Type, Config: { 'max-size': '10m', 'max-file': '3', ...Config } }
}

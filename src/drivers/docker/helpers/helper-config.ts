import type { ContainerCreate, HostConfig } from '../container-types.ts'

type HelperConfig = ContainerCreate & { HostConfig: HostConfig }

/**
 * A container of the Serfnode image that is not a node. It has only the capabilities that it adds.
 * Its `SecurityOpt` and `Tmpfs` extend the defaults.
 */
export const helperConfig = ({ HostConfig: host, ...config }: ContainerCreate): HelperConfig => ({
  ...config,
  Healthcheck: { Test: ['NONE'] },
  HostConfig: {
    ...host,
    CapDrop: ['ALL'],
    SecurityOpt: ['no-new-privileges', ...(host?.SecurityOpt ?? [])],
    // Without a mount there, the image's /serfnode would leave an anonymous volume behind.
    Tmpfs: { ...host?.Tmpfs, '/serfnode': 'size=4k' },
  },
})

/** A helper that forwards its published ports in the kernel. */
export const forwardingHelperConfig = ({
  HostConfig: host,
  ...config
}: ContainerCreate): HelperConfig =>
  helperConfig({
    ...config,
    User: '0:0',
    HostConfig: {
      ...host,
      CapAdd: ['NET_ADMIN', ...(host?.CapAdd ?? [])],
      Sysctls: { 'net.ipv4.ip_forward': '1' },
      LogConfig: { Type: 'json-file', Config: { 'max-size': '64k', 'max-file': '1' } },
    },
  })

import type { HostConfig } from '../../drivers/docker/container-types.ts'

type Driver = { Name?: string | undefined; Options?: Readonly<Record<string, string>> | undefined }

const OWN_HOST = /(^|[=/,])(localhost|127\.[\d.]+|\[?::1\]?)($|[,:/])/

/** The volume's `driver_opts` mount a server's folder by NFS or CIFS, which is the same on every host. */
export const isNetworkShare = ({ Name = 'local', Options = {} }: Driver = {}): boolean => {
  const { type = '', o = '', device = '' } = Options
  return Name === 'local' && /^(nfs4?|cifs|smb3)$/.test(type) && !OWN_HOST.test(`${o},${device}`)
}

/** The names of such volumes. */
export const listNetworkShares = ({ Mounts }: HostConfig): string[] =>
  (Mounts ?? []).flatMap(({ Source, VolumeOptions }) =>
    Source && isNetworkShare(VolumeOptions?.DriverConfig) ? Source : [],
  )

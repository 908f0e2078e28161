// The names of the volumes that hold copies of another. No service mounts such a name.

export const VOLUME_NAME_PATTERN = /^[a-zA-Z0-9][\w.-]{0,254}$/

/**
 * - `incoming`: a move or an import is filling it.
 * - `stage`: the consistent local copy from which a standby copy is sent.
 * - `standby`: a folder for each copy, named by its time.
 * - `export`: the consistent local copy that `volume export` reads.
 * - `superseded`: the data that a handover has replaced.
 */
export type CopyRole = 'incoming' | 'stage' | 'standby' | 'export' | 'superseded'

export const TRANSFER_ID_PATTERN = /^\d{8}-\d{6}-[0-9a-f]{4}$/

/** `20270115-020011-ab12`. `hash` is in hex. */
export const toTransferId = (clock: number, hash: string): string =>
  `${new Date(clock).toISOString().slice(0, 19).replace(/[-:]/g, '').replace('T', '-')}-${hash.slice(0, 4)}`

export const copyName = (volume: string, role: CopyRole, id: string): string =>
  `${volume}.${role}-${id}`

export const parseCopyName = (
  name: string,
): { volume: string; role: CopyRole; id: string } | undefined => {
  const [, volume, role, id = ''] =
    /^(.+)\.(incoming|stage|standby|export|superseded)-(.+)$/.exec(name) ?? []
  return volume && TRANSFER_ID_PATTERN.test(id) ? { volume, role: role as CopyRole, id } : undefined
}

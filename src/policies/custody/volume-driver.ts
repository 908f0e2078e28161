import type { Handover, StandbyCopy } from '../../scheduler/custody/records.ts'
import type { FolderConversion } from '../../spec/service/folder-conversion.ts'
import type { ServiceSpec } from '../../spec/service/service-spec.ts'
import type { Consistency, CopyHook } from '../../spec/service/standby.ts'

export type MoveSession = {
  totalBytes: number
  /** Sends what has changed since the pass before. The last one rejects if a container may write. */
  pass(options: { isLast: boolean; onProgress(sentBytes: number): void }): Promise<void>
  close(): Promise<void>
}

export type SnapshotRequest = {
  id: string
  volumes: readonly string[]
  method: Consistency
  /** For the method `stop`. */
  whileStopped(work: () => Promise<void>): Promise<void>
  /** For the method `hook`: keeps on disk that `after` has yet to run. */
  hookJournal: { open(): Promise<void>; close(): void }
  /** For a copy of one moment with others: waits before the writers are held, and while they are. */
  rendezvous?:
    | { beforeStill(): Promise<void>; whileStill(work: () => Promise<void>): Promise<void> }
    | undefined
}

/** What touches the data on this host and on others. Each step may be repeated after a crash. */
export type VolumeDriver = {
  /**
   * Checks the volumes, the room and the images, and creates the incoming volumes on `to`. This and
   * `sendCopy` keep what an earlier call has sent, if its error was `retryable`.
   */
  openMove(
    move: { id: string; volumes: readonly string[]; to: string; specs: readonly ServiceSpec[] },
    signal: AbortSignal,
  ): Promise<MoveSession>
  /** Adds a copy to the series `id` on `to`. The one before stays until it is whole. */
  sendCopy(
    request: SnapshotRequest & {
      to: string
      service?: string | undefined
      isForced?: boolean | undefined
    },
    signal: AbortSignal,
  ): Promise<StandbyCopy>
  /** Fills the export volumes of `id`. */
  snapshot(request: SnapshotRequest, signal: AbortSignal): Promise<void>
  /** Fills the incoming volume of the conversion, and resolves to the folder's fingerprint. */
  copyFolder(
    conversion: FolderConversion,
    steps: {
      stopUsers(): Promise<void>
      onProgress(copiedBytes: number, totalBytes: number): void
    },
    signal: AbortSignal,
  ): Promise<string>
  runAfterHook(volumes: readonly string[], hook: CopyHook): Promise<void>
  /** The name of an image that these services need, and that this host lacks. */
  findMissingImage(specs: readonly ServiceSpec[]): Promise<string | undefined>
  /** Rejects if `install` could not exchange the volumes for these copies, or the disk is full. */
  assertInstallable(volumes: readonly string[], copies: readonly string[]): Promise<void>
  /** The time of the latest copy that is complete on this host's disk. */
  findCopy(series: string, volumes: readonly string[]): Promise<number | undefined>
  /** Like `findCopy`, and first ends a transfer under way. */
  claimCopy(series: string, volumes: readonly string[]): Promise<number | undefined>
  /** Sets aside what has the volume's name here, and gives that name to the handover's data. */
  install(handover: Handover, volume: string): Promise<void>
  /** Renames the volume to its superseded name, if it exists. */
  setAside(handover: Handover, volume: string): Promise<void>
  remove(volume: string): Promise<void>
}

import type { BackupSettings } from '../../../spec/service/backup.ts'
import type { StreamingContext } from '../../context.ts'
import type { Restic } from './restic.ts'

/** `signal` also aborts at the timeout of the settings. */
export type WorkerContext = StreamingContext & { settings: BackupSettings; restic: Restic }

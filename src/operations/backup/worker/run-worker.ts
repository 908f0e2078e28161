// The program in the backup image: the scheduled job, or the steps of a command.

import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { createInterface } from 'node:readline'
import { Readable } from 'node:stream'
import { CommandError } from '../../../lib/command-error.ts'
import { describeError } from '../../../lib/errors.ts'
import { withWriter } from '../../../lib/terminal/screen.ts'
import { deadlineSignal } from '../../../lib/time.ts'
import { type BackupSettings, parseBackupSettings } from '../../../spec/service/backup.ts'
import type { StreamingContext } from '../../context.ts'
import { formatError } from '../../format-error.ts'
import { importFrom } from '../../volumes/archives/import-archive.ts'
import { createTarReader } from '../../volumes/archives/tar-reader.ts'
import { listBackups, surveyBackups } from '../backup-catalog.ts'
import { inspectDump } from '../databases/split-dump.ts'
import { loadScratchCopy } from '../scratch/scratch-copy.ts'
import { SECRETS_FOLDER } from '../worker-container.ts'
import type { WorkerAction, WorkerLine, WorkerMessage, WorkerRequests } from '../worker-protocol.ts'
import { dumpRecovered } from './dump-recovered.ts'
import { createJobActions, findBackupJob } from './job-actions.ts'
import { readWindows } from './read-archives.ts'
import { replaceData } from './replace-data.ts'
import { openRestic } from './restic.ts'
import { runScheduledBackup } from './scheduled-backup.ts'
import { createScratchActions } from './scratch-actions.ts'
import { storeBackup } from './store-backup.ts'
import { readIndex, readPart, verifyParts } from './verify-parts.ts'
import type { WorkerContext } from './worker-context.ts'

const ACTIONS: {
  [Action in WorkerAction]: (
    request: WorkerRequests[Action],
    context: WorkerContext,
  ) => Promise<unknown>
} = {
  list: async (request, { restic }) => listBackups(await restic.list(request)),
  survey: async (_, { restic }) => surveyBackups(await restic.list()),
  index: ({ backup }, { restic }) => readIndex(restic, backup.snapshot),
  verify: ({ parts }, context) => verifyParts(parts, context),
  inspectDump: ({ part, database }, context) =>
    inspectDump(readPart(part, 'read', context), database),
  windows: async ({ services }, context) => {
    const windows = []
    for (const service of services) windows.push(...(await readWindows(service, context)))
    return windows
  },
  dumpRecovered,
  store: async (only, context) =>
    storeBackup({ series: (await findBackupJob(context))?.series ?? 'none', only }, context),
  copy: (request, context) =>
    loadScratchCopy(request, context.settings, createScratchActions(context)),
  importVolumes: ({ part, ...options }, context) =>
    // The user has agreed to the whole restore.
    importFrom(
      async () => createTarReader(readPart(part, 'read', context)),
      options,
      async () => {},
      context,
    ),
  replace: replaceData,
}

const openContext = async (
  settings: BackupSettings,
  context: StreamingContext,
): Promise<WorkerContext> => {
  await mkdir(SECRETS_FOLDER, { recursive: true })
  for (const [name, content] of Object.entries(settings.secrets))
    await writeFile(join(SECRETS_FOLDER, basename(name)), content, { mode: 0o600 })
  const signal = deadlineSignal(settings.timeout, context.signal)
  return { ...context, signal, settings, restic: openRestic(settings, signal, context) }
}

/** Resolves to the exit code. */
export const runWorker = (
  settingsFile: string | undefined,
  context: StreamingContext,
): Promise<number> =>
  settingsFile === undefined ? answerRequests(context) : runJob(settingsFile, context)

/** An alert quotes the job's last line, so that has the whole outcome. */
const runJob = async (file: string, context: StreamingContext): Promise<number> => {
  try {
    const settings = parseBackupSettings(JSON.parse(await readFile(file, 'utf8')))
    const actions = createJobActions(await openContext(settings, context))
    context.err.line(await runScheduledBackup(settings, actions))
    return 0
  } catch (error) {
    context.err.line(describeError(error).replace(/\s*\n\s*/g, ' '))
    return 1
  }
}

const answerRequests = async (context: StreamingContext): Promise<number> => {
  const send = (line: WorkerLine): void => context.out.print(JSON.stringify(line))
  const write = (text: string): void => send({ type: 'progress', text })
  const err = withWriter(context.err, write)
  const lines = createInterface({ input: Readable.from(context.stdin) })
  // The engine closes the input when the command has gone.
  const gone = new AbortController()
  lines.once('close', () => gone.abort())
  for await (const line of lines) {
    // Its sender has this engine's socket too, so the request needs no more than this.
    const { action, request, settings, prefix }: WorkerMessage = JSON.parse(line)
    try {
      if (!Object.hasOwn(ACTIONS, action))
        throw new CommandError('conflict', 'this command is older than the host; update it')
      const signal = AbortSignal.any([context.signal, gone.signal])
      const own = { ...context, engine: { prefix }, out: err, err, signal }
      const result = await ACTIONS[action](
        request as never,
        await openContext(parseBackupSettings(settings), own),
      )
      send({ type: 'result', result, stays: true })
    } catch (error) {
      const [text = '', hint] = formatError(error, err, prefix)
      send({ type: 'error', text: text.replace(/^error: /, ''), hint })
      // Whatever the request has left running ends with this process.
      break
    }
  }
  return 0
}

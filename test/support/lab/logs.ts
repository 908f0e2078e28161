import { copyFile, mkdir, readdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { readFileIfExists } from '../../../src/lib/files.ts'

/** Reads a container's log from the engine's files, because the engine may hang or be off. */
const logText = (json: string): string =>
  json
    .split('\n')
    .filter(Boolean)
    .map((line) => {
      try {
        return JSON.parse(line).log
      } catch {
        return line // truncated by a power loss
      }
    })
    .join('')

const saveContainer = async (from: string, to: string, id: string): Promise<void> => {
  const config = await readFileIfExists(join(from, 'config.v2.json'))
  if (config === undefined) return
  const { Name } = JSON.parse(config) as { Name: string }
  const json = await readFileIfExists(join(from, `${id}-json.log`))
  await writeFile(join(to, `${Name.replaceAll('/', '')}.log`), logText(json ?? ''))
}

/** Saves the logs of a host's engine and of all its containers, including stopped ones, into `to`. */
export const saveLogs = async (folder: string, data: string, to: string): Promise<void> => {
  await mkdir(to, { recursive: true })
  for (const name of ['dockerd.log', 'init.log']) {
    await copyFile(join(folder, name), join(to, name)).catch(() => undefined) // not started yet
  }
  const containers = join(data, 'containers')
  const ids = await readdir(containers).catch(() => []) // the engine never ran
  for (const id of ids) await saveContainer(join(containers, id), to, id)
}

import { existsSync } from 'node:fs'
import { stat } from 'node:fs/promises'
import { ClusterError } from '../cluster/membership/cluster-error.ts'
import { configuredTokens } from '../cluster/peer-settings.ts'
import { OPEN_TO_HOSTS_FILE } from '../cluster/secret/secret-file.ts'
import { decodeToken } from '../cluster/secret/token.ts'
import { describeError } from '../lib/errors.ts'
import { createLog } from '../lib/log.ts'
import { loadSettings } from '../spec/node-file/load-settings.ts'
import { ConfigError } from '../spec/yaml/config-error.ts'
import { readBytesFile, readTextFile } from '../spec/yaml/read-file.ts'
import { LOGIN_FILES, PROJECT_FILE, STOPPING_FILE } from './node/paths.ts'
import { runNode } from './run-node.ts'

const readProjectText = async (): Promise<string | undefined> => {
  if (!existsSync(PROJECT_FILE)) return undefined
  try {
    return await readTextFile(PROJECT_FILE)
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException
    // When the file that `-v` names is missing on the host, Docker makes a folder there.
    const isFolder = code === 'EISDIR'
    const why = isFolder
      ? 'it is a folder; does the file that -v names exist on the host?'
      : message
    throw new ConfigError([{ file: PROJECT_FILE, message: `cannot be read: ${why}` }])
  }
}

const NO_HANDLERS =
  '/handler is ignored: replace the Python class of 2015 with a script in /handlers (docs/migrate/from-2015.md)'

/** Exit codes: 2 wrong settings, 1 a failure after which the supervisor starts the agent again. */
const main = async (): Promise<number> => {
  const text = await readProjectText()
  // These may hold tokens, passwords and logins, so children do not get them.
  const privatePaths = [PROJECT_FILE, ...LOGIN_FILES.filter((path) => existsSync(path))]
  const loaded = await loadSettings({
    env: process.env,
    ...(text === undefined ? {} : { file: { path: PROJECT_FILE, text } }),
    readFile: (path) => {
      privatePaths.push(path)
      return readTextFile(path)
    },
    readBytes: (path) => {
      privatePaths.push(path)
      return readBytesFile(path)
    },
    isFile: async (path) => (await stat(path).catch(() => undefined))?.isFile() ?? false,
  })
  for (const token of configuredTokens(loaded.settings)) decodeToken(token)
  if (existsSync('/handler')) loaded.warnings.push(NO_HANDLERS)
  if (loaded.settings.host && existsSync(OPEN_TO_HOSTS_FILE)) loaded.settings.reach ??= 'hosts'
  const log = createLog(loaded.settings.log_level)
  const ended = new AbortController()
  const stop = new AbortController()
  // SIGTERM without that file ends the agent alone, as for an upgrade or a restart by hand.
  process.on('SIGTERM', () => (existsSync(STOPPING_FILE) ? stop : ended).abort())
  await runNode({
    ...loaded,
    privatePaths,
    log,
    signal: ended.signal,
    stop: stop.signal,
    restart: () => ended.abort(),
  })
  return 0
}

main().then(
  (code) => process.exit(code),
  (error: unknown) => {
    const isWrongSetting =
      error instanceof ConfigError || (error instanceof ClusterError && error.code === 'token')
    process.stderr.write(`serfnode: ${isWrongSetting ? error.message : describeError(error)}\n`)
    process.exit(isWrongSetting ? 2 : 1)
  },
)

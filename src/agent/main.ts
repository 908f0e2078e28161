import { existsSync } from 'node:fs'
import { stat } from 'node:fs/promises'
import { ClusterError } from '../cluster/cluster-error.ts'
import { configuredTokens } from '../cluster/peer-settings.ts'
import { OPEN_TO_HOSTS_FILE } from '../cluster/secret/secret-file.ts'
import { decodeToken } from '../cluster/secret/token.ts'
import { describeError } from '../lib/errors.ts'
import { createLog } from '../lib/log.ts'
import { loadSettings } from '../spec/node-file/load-settings.ts'
import { SHARED_TOKEN_FILE } from '../spec/settings/host-settings.ts'
import type { Environment } from '../spec/types.ts'
import { ConfigError } from '../spec/yaml/config-error.ts'
import { readBytesFile, readTextFile } from '../spec/yaml/read-file.ts'
import { withSharedSettings } from './host/settings/saved-settings.ts'
import { LOGIN_FILES, PROJECT_FILE, STOPPING_FILE } from './node/paths.ts'
import { runNode } from './run-node.ts'

const readProjectText = async (): Promise<string | undefined> => {
  if (!existsSync(PROJECT_FILE)) return undefined
  try {
    return await readTextFile(PROJECT_FILE)
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException
    // If the file that `-v` names does not exist on the host, Docker creates a directory in its place.
    const isFolder = code === 'EISDIR'
    const reason = isFolder
      ? 'it is a folder; does the file that -v names exist on the host?'
      : message
    throw new ConfigError([{ file: PROJECT_FILE, message: `cannot be read: ${reason}` }])
  }
}

const hasAddressChoice = async (serfIp: string | undefined): Promise<boolean> => {
  const files = await import('../network/advertise/host-address/address-files.ts')
  await files.flushAddressChoice()
  return (await files.readAddressChoice(serfIp)) !== undefined
}

const LEGACY_HANDLER_WARNING =
  '/handler is ignored: replace the Python class of 2015 with a script in /handlers (docs/migrate/from-2015.md)'

/** Exits with 2 for invalid settings, and with 1 for a failure after which s6 restarts the agent. */
const main = async (): Promise<number> => {
  const text = await readProjectText()
  // These files may hold tokens, passwords and registry credentials, so children do not get them.
  const privatePaths = [PROJECT_FILE, ...LOGIN_FILES.filter((path) => existsSync(path))]
  const load = (env: Environment, sharedToken?: string) =>
    loadSettings({
      env,
      ...(text === undefined ? {} : { file: { path: PROJECT_FILE, text } }),
      readFile: async (path) => {
        if (path === SHARED_TOKEN_FILE && sharedToken !== undefined) return sharedToken
        privatePaths.push(path)
        return readTextFile(path)
      },
      readBytes: (path) => {
        privatePaths.push(path)
        return readBytesFile(path)
      },
      isFile: async (path) => (await stat(path).catch(() => undefined))?.isFile() ?? false,
    })
  const own = await load(process.env)
  const loaded = await withSharedSettings(own, process.env, load)
  for (const token of configuredTokens(loaded.settings)) decodeToken(token)
  if (existsSync('/handler')) loaded.warnings.push(LEGACY_HANDLER_WARNING)
  if (loaded.settings.host && existsSync(OPEN_TO_HOSTS_FILE)) loaded.settings.reach ??= 'hosts'
  if (loaded.settings.host && (await hasAddressChoice(loaded.settings.serf_ip))) {
    delete loaded.settings.serf_ip
    loaded.settings.reach ??= 'hosts'
  }
  const log = createLog(loaded.settings.log_level)
  // A shared setting changes without a restart of Serf, so it does not apply to Serf's own log.
  loaded.settings.log_level = own.settings.log_level
  const exitAgent = new AbortController()
  const stopNode = new AbortController()
  // Without STOPPING_FILE, SIGTERM stops only the agent, as for an upgrade or a manual restart.
  process.on('SIGTERM', () => (existsSync(STOPPING_FILE) ? stopNode : exitAgent).abort())
  await runNode({
    ...loaded,
    privatePaths,
    log,
    signal: exitAgent.signal,
    stop: stopNode.signal,
    restart: () => exitAgent.abort(),
  })
  return 0
}

main().then(
  (code) => process.exit(code),
  (error: unknown) => {
    const isInvalidSetting =
      error instanceof ConfigError || (error instanceof ClusterError && error.code === 'token')
    process.stderr.write(`serfnode: ${isInvalidSetting ? error.message : describeError(error)}\n`)
    process.exit(isInvalidSetting ? 2 : 1)
  },
)

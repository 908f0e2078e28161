import { join } from 'node:path'
import * as v from 'valibot'
import { getConfigFolders } from '../../drivers/docker/endpoint/resolve.ts'
import { readFileIfExists } from '../../lib/files.ts'

/** Docker searches it before the folders that packages install into. */
const SYSTEM_FOLDER = '/usr/local/lib/docker/cli-plugins'

const ConfigSchema = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({ cliPluginsExtraDirs: v.array(v.string()) }),
)

/** Where to install, and the folders that Docker searches before that one. */
export type PluginFolders = { target: string; earlier: readonly string[] }

export const findPluginFolders = async (
  { system }: { system?: boolean },
  env: NodeJS.ProcessEnv,
): Promise<PluginFolders> => {
  const { config } = getConfigFolders(env)
  const parsed = v.safeParse(ConfigSchema, await readFileIfExists(join(config, 'config.json')))
  const own = join(config, 'cli-plugins')
  const folders = [...(parsed.success ? parsed.output.cliPluginsExtraDirs : []), own, SYSTEM_FOLDER]
  const target = system ? SYSTEM_FOLDER : own
  return { target, earlier: folders.slice(0, folders.indexOf(target)) }
}

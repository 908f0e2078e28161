// A host's agent starts with the shared settings that it saw last, before it has the table.
import * as v from 'valibot'
import { dictionary } from '../../../lib/json-schemas.ts'
import { readStateFile, salvageWhole, writeStateFile } from '../../../lib/state-file.ts'
import type { LoadedSettings } from '../../../spec/node-file/load-settings.ts'
import {
  HOST_SETTING_NAMES,
  type HostSettings,
  type SharedSettings,
  settingVariable,
  toEnvironment,
} from '../../../spec/settings/host-settings.ts'
import type { Environment } from '../../../spec/types.ts'
import { ConfigError } from '../../../spec/yaml/config-error.ts'
import { HOST_SETTINGS_FILE } from '../../node/paths.ts'

const SavedSettingsSchema = v.object({ settings: dictionary(v.string()) })

export const saveHostSettings = (settings: HostSettings): Promise<void> =>
  writeStateFile(HOST_SETTINGS_FILE, { settings })

export const readSavedSettings = async (path = HOST_SETTINGS_FILE): Promise<HostSettings> =>
  (await readStateFile(path, salvageWhole(SavedSettingsSchema))).content?.settings ?? {}

/**
 * Adds the shared settings to those of a host's node. A variable of the node's container wins, and
 * settings that do not go with the node's own never keep it from starting.
 */
export const withSharedSettings = async (
  own: LoadedSettings,
  env: Environment,
  load: (env: Environment, sharedToken: string | undefined) => Promise<LoadedSettings>,
): Promise<LoadedSettings & { shared: SharedSettings }> => {
  const stored = own.settings.host ? await readSavedSettings() : {}
  const overridden = HOST_SETTING_NAMES.filter((name) => stored[name] && env[settingVariable(name)])
  const problems = overridden.map(
    (name) =>
      `${name} of host set is ignored, because the node's container has ${settingVariable(name)}`,
  )
  const effective: HostSettings = Object.fromEntries(
    Object.entries(stored).filter(([name]) => !overridden.some((each) => each === name)),
  )
  if (Object.keys(effective).length === 0)
    return { ...own, shared: { stored, effective, problems } }
  try {
    const given = Object.entries(env).filter(([, value]) => value)
    const loaded = await load(
      { ...toEnvironment(effective), ...Object.fromEntries(given) },
      stored.api_token,
    )
    return { ...loaded, shared: { stored, effective, problems } }
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error
    const problem = `the settings of host set are ignored: ${error.message}`
    return { ...own, shared: { stored, effective: {}, problems: [problem] } }
  }
}

import { type LoadedSettings, loadSettings } from '../../src/spec/node-file/load-settings.ts'
import { ConfigError } from '../../src/spec/yaml/config-error.ts'

type Given = { env?: Record<string, string>; files?: Record<string, string> }

/** Settings from a text as if it were /app/serfnode.yml beside `files`. */
export const load = (text: string, { env = {}, files = {} }: Given = {}): Promise<LoadedSettings> =>
  loadSettings({
    env,
    file: { path: '/app/serfnode.yml', text },
    readFile: async (path) => {
      const found = files[path]
      if (found === undefined) throw Object.assign(new Error('gone'), { code: 'ENOENT' })
      return found
    },
  })

/** The lines of the ConfigError that loading ends with, without the folder of the file. */
export const loadProblems = async (text: string, given: Given = {}): Promise<string[]> => {
  try {
    const { settings } = await load(text, given)
    return [`no problem: ${JSON.stringify(settings)}`]
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error
    return error.message.split('\n').map((line) => line.replaceAll('/app/', ''))
  }
}

import { type LoadedSettings, loadSettings } from '../../src/spec/node-file/load-settings.ts'
import { ConfigError } from '../../src/spec/yaml/config-error.ts'

type LoadInput = { env?: Record<string, string>; files?: Record<string, string> }

/** Loads `text` as /app/serfnode.yml, with `files` as the file system. */
export const load = (
  text: string,
  { env = {}, files = {} }: LoadInput = {},
): Promise<LoadedSettings> =>
  loadSettings({
    env,
    file: { path: '/app/serfnode.yml', text },
    readFile: async (path) => {
      const content = files[path]
      if (content === undefined) throw Object.assign(new Error('gone'), { code: 'ENOENT' })
      return content
    },
  })

/** The lines of the ConfigError that loading throws, without the `/app/` prefix. */
export const loadProblems = async (text: string, input: LoadInput = {}): Promise<string[]> => {
  try {
    const { settings } = await load(text, input)
    return [`no problem: ${JSON.stringify(settings)}`]
  } catch (error) {
    if (!(error instanceof ConfigError)) throw error
    return error.message.split('\n').map((line) => line.replaceAll('/app/', ''))
  }
}

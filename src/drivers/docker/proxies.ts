import * as v from 'valibot'
import { readFileIfExists } from '../../lib/files.ts'
import { DockerError } from './errors.ts'

const VARIABLES = {
  httpProxy: 'HTTP_PROXY',
  httpsProxy: 'HTTPS_PROXY',
  ftpProxy: 'FTP_PROXY',
  allProxy: 'ALL_PROXY',
  noProxy: 'NO_PROXY',
}

const ConfigSchema = v.object({
  proxies: v.nullish(v.record(v.string(), v.record(v.string(), v.nullable(v.string()))), {}),
})

const parseProxies = (file: string, text: string) => {
  try {
    return v.parse(ConfigSchema, JSON.parse(text.replace(/^\uFEFF/, '').trim() || '{}')).proxies
  } catch {
    // The cause would quote the file, and with it a password.
    throw new DockerError('bad-request', `read the proxies in ${file}: it is not valid`, {
      facts: { hint: 'expected JSON like {"proxies": {"default": {"httpProxy": "URL"}}}' },
    })
  }
}

/**
 * The variables, in upper and lower case, that `proxies` in a config.json of the Docker CLI gives to
 * the containers and builds of an engine. An entry for the engine's address replaces the default one.
 */
export const readProxyVariables = async (
  file: string,
  engineAddress: () => Promise<string>,
): Promise<Record<string, string>> => {
  const proxies = parseProxies(file, (await readFileIfExists(file)) ?? '')
  if (Object.keys(proxies).length === 0) return {}
  const settings = proxies[await engineAddress()] ?? proxies['default'] ?? {}
  return Object.fromEntries(
    Object.entries(VARIABLES).flatMap(([key, name]) => {
      const value = settings[key]
      return value ? [name, name.toLowerCase()].map((variable) => [variable, value]) : []
    }),
  )
}

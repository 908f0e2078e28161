// What the config.json of this machine's Docker CLI adds to a project: proxies, and the registry
// logins of `use_api_socket`. It is applied only when containers are created, so `config` never prints it.
import { join } from 'node:path'
import { localRegistryLogins, resolveEngineAddress } from '../../connect/engine/connect.ts'
import type { RegistryCredentials } from '../../drivers/docker/credentials.ts'
import { formatEngineAddress } from '../../drivers/docker/endpoint/address.ts'
import { getConfigFolders } from '../../drivers/docker/endpoint/resolve.ts'
import { readProxyVariables } from '../../drivers/docker/proxies.ts'
import type { ComposeProject, ComposeService, StringMap } from '../../spec/compose/model.ts'
import type { OperationContext } from '../context.ts'

type ClientContext = Pick<OperationContext, 'engine' | 'env'>

const ENGINE_SOCKET = '/var/run/docker.sock'
const LOGINS_FOLDER = '/run/secrets/docker'
/** A Compose file cannot declare a config of this name. */
const LOGINS_CONFIG = '#registry-logins'

export const readProxies = (context: ClientContext): Promise<StringMap> =>
  readProxyVariables(join(getConfigFolders(context.env).config, 'config.json'), async () =>
    formatEngineAddress(await resolveEngineAddress(context)),
  )

/** The service's own variables win, also those without a value. */
const withProxies = (service: ComposeService, proxies: StringMap): ComposeService =>
  Object.keys(proxies).length === 0
    ? service
    : { ...service, environment: { ...proxies, ...service.environment } }

/** Like every bind mount, the socket keeps the service on its home host unless the file places it. */
const withApiSocket = (service: ComposeService): ComposeService => {
  if (!service.use_api_socket) return service
  const volumes = (service.volumes ?? []).filter(({ target }) => target !== ENGINE_SOCKET)
  return {
    ...service,
    environment: { DOCKER_CONFIG: LOGINS_FOLDER, ...service.environment },
    volumes: [...volumes, { type: 'bind', source: ENGINE_SOCKET, target: ENGINE_SOCKET }],
    configs: [
      ...(service.configs ?? []),
      { source: LOGINS_CONFIG, target: `${LOGINS_FOLDER}/config.json` },
    ],
  }
}

/** A config.json that needs no credential helper. It is sorted, since a change recreates containers. */
const formatLogins = (logins: Readonly<Record<string, RegistryCredentials>>): string => {
  const auths = Object.entries(logins)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([registry, login]) => [
      registry,
      'identitytoken' in login
        ? { identitytoken: login.identitytoken }
        : { auth: Buffer.from(`${login.username}:${login.password}`).toString('base64') },
    ])
  return JSON.stringify({ auths: Object.fromEntries(auths) }, null, '\t')
}

export const applyClientConfig = async <Project extends ComposeProject>(
  project: Project,
  context: ClientContext,
): Promise<Project> => {
  const proxies = await readProxies(context)
  const services = Object.fromEntries(
    Object.entries(project.services).map(([name, service]) => [
      name,
      withApiSocket(withProxies(service, proxies)),
    ]),
  )
  if (!Object.values(services).some((service) => service.use_api_socket))
    return { ...project, services }
  const content = formatLogins(await localRegistryLogins(context.env).all())
  const configs = { ...project.configs, [LOGINS_CONFIG]: { name: LOGINS_CONFIG, content } }
  return { ...project, services, configs }
}

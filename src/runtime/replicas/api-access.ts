// `x-serfnode.api`: a replica reaches the APIs of its host's node. Each container gets a token of its
// own. The node reads the tokens back from the engine, so it stores none, and each ends with its container.
import { createHash, randomBytes } from 'node:crypto'
import type { ContainerCreate } from '../../drivers/docker/container-types.ts'
import { toServiceKey } from '../../lib/replica-key.ts'
import { API_PORT, CONSUL_PORT, NODE_API_NAME } from '../../spec/settings/api-ports.ts'
import type { ObservedReplicas } from './observed-replicas.ts'

const TOKEN_VARIABLE = 'SERFNODE_API_TOKEN'

export const newApiToken = (): string => randomBytes(24).toString('base64url')

/** Consul's clients read the last two variables. The file may point them at another Consul. */
export const withApiAccess = (body: ContainerCreate, token: string): ContainerCreate => {
  const own = (body.Env ?? []).filter((variable) => !variable.startsWith(`${TOKEN_VARIABLE}=`))
  const isSet = (name: string): boolean => own.some((variable) => variable.startsWith(`${name}=`))
  const defaults = Object.entries({
    [TOKEN_VARIABLE]: token,
    SERFNODE_API_URL: `http://${NODE_API_NAME}:${API_PORT}`,
    ...(!isSet('CONSUL_HTTP_ADDR') && {
      CONSUL_HTTP_ADDR: `${NODE_API_NAME}:${CONSUL_PORT}`,
      CONSUL_HTTP_TOKEN: token,
    }),
  }).flatMap(([name, value]) => (isSet(name) ? [] : `${name}=${value}`))
  return { ...body, Env: [...own, ...defaults] }
}

/** Comparing digests reveals nothing about a token by the time that it takes. */
export const tokenDigest = (token: string): string =>
  createHash('sha256').update(token).digest('hex')

/** By the digest of its token: the service of each container that has opted in. */
export const listApiCallers = ({ rollout, replicas }: ObservedReplicas): Map<string, string> =>
  new Map(
    rollout.replicas.flatMap(({ id, project, service, spec }) => {
      const variables = spec.uses_api ? replicas.get(id)?.container?.Config.Env : undefined
      const token = variables?.find((each) => each.startsWith(`${TOKEN_VARIABLE}=`))?.split('=')[1]
      return token ? [[tokenDigest(token), toServiceKey(project, service)]] : []
    }),
  )

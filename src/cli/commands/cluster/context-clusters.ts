// The commands that change which clusters this machine remembers, and which of them it uses.
import { userInfo } from 'node:os'
import { findEngineVariable } from '../../../connect/clusters/choose-cluster.ts'
import {
  clearSelection,
  forgetCluster,
  requireCluster,
  selectCluster,
  unknownClusterError,
} from '../../../connect/clusters/cluster-store.ts'
import { formatLogin, parseLogin } from '../../../connect/clusters/ssh-logins.ts'
import { DEFAULT_CONTEXT, listEngines } from '../../../drivers/docker/endpoint/resolve.ts'
import type { SshAddress } from '../../../drivers/docker/endpoint/ssh-args.ts'
import { resolveSshAlias } from '../../../drivers/docker/endpoint/ssh-config.ts'
import { CommandError } from '../../../lib/command-error.ts'
import { warn } from '../../../lib/terminal/screen.ts'
import { type AddClusterOptions, addCluster } from '../../../operations/clusters/add-cluster.ts'
import { argument, defineCommand, option } from '../../command.ts'
import { sshLoginOptions } from '../../options/hosts.ts'

type ContextAddOptions = Omit<AddClusterOptions, 'ip' | 'user'> & { address: string }

/** root as for `host add`, unless ~/.ssh/config has another user than ssh's default. */
const findDefaultUser = async (address: SshAddress): Promise<string> => {
  const { user } = await resolveSshAlias(address)
  return user === undefined || user === userInfo().username ? 'root' : user
}

export const contextAdd = defineCommand<ContextAddOptions>({
  summary: 'connect this machine to a cluster, through any of its hosts',
  description:
    "Remembers the cluster's name and the ssh logins of all its hosts, but no secret, and tries each login. Commands then use whichever host answers. On a machine without a Docker engine, the first cluster is also selected. See docs/deploy/teams-and-ci.md.",
  arguments: [argument('<address>', '[USER@]HOST[:PORT]; default user: root')],
  options: [
    option('--name <name>', 'names a cluster that has no name yet, and refuses one with another'),
    ...sshLoginOptions().filter(({ long }) => long !== '--user'),
  ],
  examples: [
    ['serfnode context add ops@203.0.113.5', 'then: serfnode -c NAME ps'],
    ['serfnode context add 203.0.113.5 --name shop', 'a cluster that began with serfnode up'],
  ],
  runsIn: 'anywhere',
  run: async ({ address, ...options }, context) => {
    const login = parseLogin(address.replace(/^ssh:\/\//, ''))
    if (!login) throw new CommandError('usage', 'expected [USER@]HOST[:PORT], such as ops@10.0.0.5')
    const { user = await findDefaultUser(login), ...machine } = login
    await addCluster({ ...options, user, ip: formatLogin(machine) }, context)
    return 0
  },
})

const assertNoDockerContext = async (name: string, verb: string, env: NodeJS.ProcessEnv) => {
  if (!(await listEngines(env)).found.some((engine) => engine.name === name)) return
  throw new CommandError('usage', `${name} is a Docker context, not a cluster`, {
    hint: `for those: docker context ${verb} ${name}`,
  })
}

export const contextUse = defineCommand<{ name: string }>({
  summary: 'send all commands to a cluster that this machine remembers',
  description:
    '--host, --context, DOCKER_HOST and DOCKER_CONTEXT still come first, and a later docker context use ends the selection. It does not apply to docker or docker compose.',
  arguments: [argument('<name>', 'the cluster, or default for the engine that docker uses')],
  options: [],
  examples: [
    ['serfnode context use shop', 'serfnode up now deploys there'],
    ['serfnode context use default', 'select no cluster'],
  ],
  runsIn: 'anywhere',
  run: async ({ name }, { env, err }) => {
    if (name === DEFAULT_CONTEXT) {
      await clearSelection(env)
      err.line('no cluster is selected: commands go to the engine that docker uses')
      return 0
    }
    await assertNoDockerContext(name, 'use', env)
    await requireCluster(name, env)
    await selectCluster(name, env)
    const variable = findEngineVariable(env)
    if (variable) warn(err, `${name} is selected, but ${variable} is set and comes first`)
    else err.line(`commands on this machine now go to the cluster ${name}`)
    return 0
  },
})

export const contextRm = defineCommand<{ name: string }>({
  summary: 'forget a cluster on this machine',
  description: 'Changes nothing on its hosts.',
  arguments: [argument('<name>', 'the cluster')],
  options: [],
  examples: [['serfnode context rm shop', 'serfnode context add brings it back']],
  runsIn: 'anywhere',
  run: async ({ name }, { env, err }) => {
    if (!(await forgetCluster(name, env))) {
      await assertNoDockerContext(name, 'rm', env)
      throw unknownClusterError(name)
    }
    err.line(`forgot the cluster ${name}; nothing has changed on its hosts`)
    return 0
  },
})

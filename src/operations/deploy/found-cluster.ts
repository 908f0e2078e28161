// `host add --new`: a cluster of machines that are reached over ssh. It never opens this machine's engine.

import { createHostClient, type HostClient } from '../../connect/api/host-client.ts'
import type { SshLoginOptions } from '../../connect/engine/ssh-engine.ts'
import { withEngine } from '../../connect/engine/with-engine.ts'
import { requireHostNode } from '../../connect/nodes/find-host.ts'
import { CommandError } from '../../lib/command-error.ts'
import { joinHostPort } from '../../lib/net.ts'
import { ensureSerfnodeImage, findImageSources } from '../base-image/base-image.ts'
import { recordHostLogin } from '../clusters/host-logins.ts'
import { assertClusterName, nameCluster } from '../clusters/name-cluster.ts'
import { offerSelection } from '../clusters/offer-selection.ts'
import { assertNameIsFree, rememberCluster } from '../clusters/remember-cluster.ts'
import type { OperationContext, StreamingContext } from '../context.ts'
import { listAddressedHosts } from '../hosts/address/host-addresses.ts'
import type { AddHostOptions } from './add-hosts.ts'
import { addInTurn, announceMachine } from './add-in-turn.ts'
import { addMachine, HOST_RESTART, type HostNodeOptions, withDocker } from './add-machine.ts'
import { deploy } from './deploy.ts'
import { clearExcludedHost, toHostDeployment } from './deploy-host.ts'
import { askConsent } from './machines/ask-consent.ts'
import { assertNoProblems, findProblems } from './machines/check-machines.ts'
import { otherClusterError } from './machines/judge-machines.ts'
import { readClusterIds } from './machines/machine-facts.ts'
import { findBegun, isBegun, readMembership } from './machines/membership.ts'
import { listCompanions, type OpenMachine, withMachines } from './machines/with-machines.ts'

/** Founds the cluster on the first machine, adds the others, and remembers it. May be repeated. */
export const foundCluster = async (
  name: string,
  logins: readonly SshLoginOptions[],
  { installsDocker, yes: _, ...options }: AddHostOptions,
  context: StreamingContext,
): Promise<void> => {
  assertClusterName(name)
  if (findImageSources() === undefined) {
    throw new CommandError('usage', 'the command inside an image cannot found a cluster', {
      hint: 'install the command with npm: docs/reference/installation.md',
    })
  }
  await withMachines(logins, context, async (given, failures) => {
    const first = await chooseFirst(given, { name, installsDocker, failures }, context)
    await askConsent({ machines: given.map(({ facts }) => facts), installsDocker }, context)
    const all = [first, ...given.filter((machine) => machine !== first)]
    announceMachine(first, all, context)
    await withDocker(first, context, async (founder) => {
      const onFirst = withEngine(context, { at: founder.host.at, docker: founder.docker })
      const client = await startCluster(founder, name, options, onFirst)
      const clusterIds = await readClusterIds(client.docker, client.id)
      const add = async (machine: OpenMachine): Promise<void> => {
        const companions = listCompanions(machine, all)
        await addMachine(machine, { options, clusterIds, companions }, onFirst)
      }
      await addInTurn({ all, done: [first] }, add, context)
      await reportCluster(client, name, context)
    })
  })
}

/** Throws unless all machines can be hosts of the cluster. `failures` are those of their logins. */
const chooseFirst = async (
  machines: readonly OpenMachine[],
  {
    name,
    installsDocker,
    failures,
  }: { name: string; installsDocker: boolean; failures: unknown[] },
  context: OperationContext,
): Promise<OpenMachine> => {
  const { signal } = context
  const read = async (machine: OpenMachine) => ({
    machine,
    membership: await readMembership({ ...machine.facts, docker: machine.docker }, signal),
  })
  const { machine, membership } = findBegun(await Promise.all(machines.map(read)), name) ?? {}
  const clusterIds = machine?.facts.clusterIds ?? []
  const problems = await findProblems(machines, { installsDocker, clusterIds }, signal)
  assertNoProblems([...failures, ...problems], context)
  await assertNameIsFree(membership?.type === 'named' ? membership : { name }, context.env)
  return machine ?? machines[0]!
}

/**
 * The first node is deployed like the others, so neither `down` nor `up` treats it as its own. Its
 * ports stay closed until a second host is added.
 */
const startCluster = async (
  machine: OpenMachine,
  name: string,
  options: HostNodeOptions,
  context: OperationContext,
): Promise<HostClient> => {
  const { docker, facts, login } = machine
  const { signal } = context
  if (!facts.node || (await clearExcludedHost(docker, context))) {
    await ensureSerfnodeImage(docker, context, 'current-build')
    const host = toHostDeployment({ cluster: 'default', ...options, restart: HOST_RESTART })
    await deploy(machine, docker, { ...host, joins: {}, isRelayed: true }, context)
  }
  const node = await requireHostNode(docker, facts.at)
  // The node may have found an earlier cluster in its volume.
  if (!isBegun(await readMembership({ docker, at: facts.at, node }, signal), name))
    throw otherClusterError(facts.at)
  const client = createHostClient(docker, node.Id, signal)
  await nameCluster(client, name)
  const typed = { ...login, hostId: (await client.hosts()).self }
  await recordHostLogin(client, typed)
  await rememberCluster(client, [typed], context)
  context.err.line(`${facts.hostname} is a host of the cluster ${name}`)
  return client
}

const reportCluster = async (
  client: HostClient,
  name: string,
  context: StreamingContext,
): Promise<void> => {
  const { out, err } = context
  const hosts = (await listAddressedHosts(client)).filter(({ left }) => !left)
  const isAlone = hosts.length === 1
  // A host has no address before its ports are open.
  for (const { gossip } of isAlone || out.isTty ? [] : hosts)
    if (gossip) out.line(joinHostPort(gossip.addr, gossip.port))
  const names = hosts.map((host) =>
    isAlone || !host.gossip ? host.name : `${host.name} at ${host.gossip.addr}`,
  )
  const count = isAlone ? '1 host' : `${hosts.length} hosts`
  err.line(`the cluster ${name} has ${count}: ${names.join(', ')}`)
  err.line(`next, in the folder of your Compose file: ${await offerSelection(name, context)} up`)
}

// Checks a `host set` as a whole: the settings of ingress together with those of the nodes.

import { X509Certificate } from 'node:crypto'
import type { Table } from '../../cluster/store/table.ts'
import { projectOfKey } from '../../lib/replica-key.ts'
import {
  findPemCertificates,
  type IngressTexts,
  listInvalidSettings,
  parseIngressSettings,
} from '../../spec/ingress/settings.ts'
import { INGRESS_PROJECT } from '../../spec/ingress/system-project.ts'
import { portsOnEveryHost, portsOnOwnHost } from '../../spec/service/host-ports.ts'
import {
  type HostSettings,
  IMAGE_CLEANUP,
  isIngressSetting,
  listHostPorts,
} from '../../spec/settings/host-settings.ts'
import { GOSSIP_PORT } from '../../spec/settings/peers.ts'
import { SchedulerError } from '../desired-state.ts'
import {
  planHostSettings,
  RESERVED_PORTS,
  readHostSettings,
  writeHostSettings,
} from '../host-settings.ts'
import { updateRecord } from '../records/define-record.ts'
import { settingCodec } from '../records/kinds.ts'
import { type ClusterState, listDeployedProjects } from '../state.ts'
import { findImpostor, listDeployedSpecs } from './impostors.ts'

/** Resolves to the edit that stores the changes. Throws SchedulerError. */
export const planSettings = async (
  current: Pick<Table, 'get'>,
  { [IMAGE_CLEANUP]: cleanup, ...changes }: Readonly<Record<string, string>>,
  state: ClusterState,
): Promise<(table: Table) => void> => {
  if (cleanup && cleanup !== 'on' && cleanup !== 'off')
    throw new SchedulerError('payload', `${IMAGE_CLEANUP}: expected on or off`)
  const ofIngress = Object.entries(changes).filter(([name]) => isIngressSetting(name))
  const ofNodes = Object.entries(changes).filter(([name]) => !isIngressSetting(name))
  const nodes = await planHostSettings(
    readHostSettings(current),
    Object.fromEntries(ofNodes),
    state,
  )
  const given: IngressTexts = Object.fromEntries(ofIngress.filter(([, text]) => text !== ''))
  // Without a route, the default ports may belong to a proxy of the user's own.
  const takesPorts =
    given.ingress_ports !== undefined ||
    ('ingress_ports' in changes && listDeployedProjects(state).includes(INGRESS_PROJECT))
  const problem =
    listInvalidSettings(given)[0] ??
    findDamagedCertificate(given) ??
    findImpostor(
      parseIngressSettings(given).trustedProxies?.services ?? [],
      new Map(listDeployedSpecs(state)),
    ) ??
    (takesPorts ? findPortConflict(given, nodes, state) : undefined)
  if (problem !== undefined) throw new SchedulerError('payload', problem)
  return (table) => {
    writeHostSettings(table, nodes)
    if (cleanup !== undefined)
      updateRecord(table, settingCodec, IMAGE_CLEANUP, cleanup === 'off' ? cleanup : undefined)
    for (const [name, text] of ofIngress) updateRecord(table, settingCodec, name, text || undefined)
  }
}

const findDamagedCertificate = ({ acme_ca = '' }: IngressTexts): string | undefined => {
  try {
    for (const pem of findPemCertificates(acme_ca)) new X509Certificate(pem)
    return undefined
  } catch {
    return 'acme_ca: a certificate in the file is damaged; get the file again from the authority'
  }
}

const findPortConflict = (
  given: IngressTexts,
  nodes: HostSettings,
  { services }: ClusterState,
): string | undefined => {
  const taken = [
    ...[...RESERVED_PORTS, GOSSIP_PORT].map((port) => ({ port, by: 'the node itself uses' })),
    ...listHostPorts(nodes).map(({ api, port }) => ({ port, by: `${api}_publish has` })),
    ...[...services]
      .filter(([key]) => projectOfKey(key) !== INGRESS_PROJECT)
      .flatMap(([key, { spec }]) =>
        [...portsOnEveryHost(spec), ...portsOnOwnHost(spec)]
          .filter(({ protocol }) => protocol === 'tcp')
          .map(({ port }) => ({ port, by: `${key} publishes` })),
      ),
  ]
  const wanted = Object.values(parseIngressSettings(given).ports)
  const conflict = taken.find(({ port }) => wanted.includes(port))
  return conflict && `ingress_ports: ${conflict.by} port ${conflict.port}; choose another`
}

// The zone `consul`, with the names that a Consul agent answers.

import { isIP, isIPv4 } from 'node:net'
import {
  type ConsulInstance,
  type ConsulModel,
  isPassing,
  nodeMeta,
} from '../../cluster/catalog/consul/model.ts'
import { createConsulModels, type ModelSources } from '../../cluster/catalog/consul/models.ts'
import { addressLabel, CONSUL_SUFFIXES, CONSUL_ZONE } from '../../cluster/catalog/consul/names.ts'
import { memoizeFrozen } from '../../lib/memoize.ts'
import { addAddress, ensureName, toTxtRecords, type WritableZone, type Zone } from './zone.ts'

const LABELS = /^[\w-]{1,63}(\.[\w-]{1,63})*$/

/** Returns a function that gives the current zone, as this node's children can use it. */
export const createConsulZone = (sources: ModelSources) => {
  const models = createConsulModels(sources)
  const build = memoizeFrozen(buildConsulZone)
  return () => ({
    zone: build(Object.freeze(models.of({ type: 'local' }))),
    origin: CONSUL_ZONE,
    serial: sources.catalog.snapshot().version + sources.replicas.snapshot().version,
  })
}

export const buildConsulZone = ({ nodes, instances }: ConsulModel): Zone => {
  const zone: WritableZone = new Map()
  for (const node of nodes) {
    if (!isIP(node.member.addr)) continue
    for (const name of qualify([`${node.name}.node`])) {
      addAddress(zone, [name], node.member.addr)
      ensureName(zone, name).txt.push(...toTxtRecords(nodeMeta(node)))
    }
  }
  for (const instance of instances.filter(isPassing)) addInstance(zone, instance)
  return zone
}

const qualify = (names: readonly string[]): string[] =>
  names
    .filter((name) => name.length < 240 && LABELS.test(name))
    .flatMap((name) => CONSUL_SUFFIXES.map((suffix) => `${name}.${suffix}`.toLowerCase()))

const addInstance = (zone: WritableZone, { name, tags, address, port, node }: ConsulInstance) => {
  const plain = qualify([`${name}.service`, ...tags.map((tag) => `${tag}.${name}.service`)])
  const standard = qualify(
    ['tcp', ...tags].flatMap((tag) => [`_${name}._${tag}.service`, `_${name}._${tag}`]),
  )
  const [, target] = qualify([
    address !== node.member.addr && isIPv4(address) ? addressLabel(address) : `${node.name}.node`,
  ])
  addAddress(zone, plain, address)
  if (target === undefined) return
  addAddress(zone, [target], address)
  for (const owner of [...plain, ...standard]) ensureName(zone, owner).srv.push({ port, target })
}

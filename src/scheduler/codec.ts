import type { TableEntry } from '../cluster/store/entry.ts'
import {
  hasFields,
  type Is,
  isFlag,
  isLike,
  isListOf,
  isMapOf,
  isNumber,
  isText,
  mayBe,
} from '../lib/is.ts'
import { isServiceKey, isServiceSpec } from '../spec/service/schema.ts'
import { type ClusterState, splitServiceKey } from './state.ts'

const texts = isListOf(isText)
const isTrouble = hasFields({ version: isText, reason: isText, lines: texts })
const isStatus = hasFields({
  name: isText,
  container: isText,
  image: isText,
  state: isText,
  since: isText,
  warnings: texts,
  waiting_for: mayBe(texts),
  last_lines: mayBe(texts),
  health: mayBe(hasFields({ status: isText, since: isText, output: mayBe(isText) })),
})
const isClaim = hasFields({
  phase: isLike(/^(new|held|asleep|going)$/),
  born: isNumber,
  why: isText,
  wish: isNumber,
  copy: mayBe(hasFields({ version: isText, status: isStatus, trouble: mayBe(isTrouble) })),
})
const isPort: Is = (port) => Number.isInteger(port) && Number(port) > 0 && Number(port) < 65_536

const KINDS = {
  service: hasFields({
    spec: isServiceSpec,
    wishes: isMapOf(isNumber),
    home: isText,
    before: mayBe(isServiceSpec),
    refused: mayBe(isTrouble),
    previous: mayBe(hasFields({ spec: isServiceSpec, home: isText })),
  }),
  host: hasFields({
    name: isText,
    member: isText,
    forwarder: mayBe(isPort),
    arch: isText,
    memory: isNumber,
    cpus: isNumber,
    engineLabels: isMapOf(isText),
    data: texts,
    fetching: texts,
    ports: isMapOf(hasFields({ of: isText, trouble: mayBe(isText) })),
    used: isMapOf(isNumber),
    claims: isMapOf(isClaim),
  }),
  order: hasFields({ isDrained: mayBe(isFlag), labels: mayBe(isMapOf(isText)) }),
  move: hasFields({ born: isNumber, to: isText }),
  notice: hasFields({ text: isText, at: (at) => isNumber(at) && Math.abs(Number(at)) < 8e15 }),
}

/** Reads the records of the hosts. One that is not as it should be counts as absent; each is checked once. */
export const createStateDecoder = () => {
  const checked = new WeakMap<TableEntry, boolean>()
  return (records: readonly TableEntry[]): ClusterState => {
    const all = records
      .filter(({ key }) => !key.startsWith('service/') || isServiceKey(rest(key)))
      .sort((a, b) => (a.key < b.key ? -1 : 1))
    const under = (kind: string) => all.filter(({ key }) => key.startsWith(`${kind}/`))
    const of = <Value>(kind: keyof typeof KINDS): Map<string, Value> => {
      const isRight = (entry: TableEntry): boolean => {
        const is = checked.get(entry) ?? KINDS[kind](entry.value)
        checked.set(entry, is)
        return is
      }
      const found = under(kind).filter(isRight)
      return new Map(found.map(({ key, value }) => [rest(key), value as Value]))
    }
    return {
      services: of('service'),
      projects: new Set(under('service').map(({ key }) => splitServiceKey(rest(key))[0])),
      hosts: of('host'),
      orders: of('order'),
      moves: of('move'),
      notices: of('notice'),
    }
  }
}

const rest = (key: string): string => key.slice(key.indexOf('/') + 1)

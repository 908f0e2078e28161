import { STATUS_LEVELS } from '../../history/timeline.ts'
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
} from '../../lib/is.ts'

// What the page uses of each answer. A member may send anything.

const texts = isListOf(isText)
const mayBeText = mayBe(isText)
const isTime: Is = (value) => typeof value === 'string' && !Number.isNaN(Date.parse(value))
const listOf = (fields: Record<string, Is>): Is => isListOf(hasFields(fields))
const watched = (fields: Record<string, Is>): Is =>
  hasFields({ index: isLike(/^[\w.-]{1,64}$/), ...fields })
const named = { id: isText, name: isText }

const isChild = hasFields({
  name: isText,
  container: isText,
  image: isText,
  state: isText,
  since: isText,
  restarts: isNumber,
  last_reason: mayBeText,
  warnings: texts,
  last_lines: mayBe(texts),
  waiting_for: mayBe(texts),
  health: mayBe(hasFields({ status: isText, since: isText, output: mayBeText })),
})

export const isMembers = watched({
  self: isText,
  members: listOf({
    ...named,
    role: isText,
    addr: isText,
    status: isText,
    tags: isMapOf(isText),
    refused: mayBeText,
  }),
})

export const isServing = watched({
  services: listOf({ ...named, role: isText, service_ip: isText, ports: isMapOf(texts) }),
})

export const isNodeStatus = watched({
  ...named,
  cluster: isText,
  version: isText,
  phase: isText,
  serf_ip: isText,
  warnings: texts,
  needs: mayBe(texts),
  children: isListOf(isChild),
  partition: mayBe(
    hasFields({
      isolated: isFlag,
      missing: listOf({ ...named, role: isText, state: isText, since: isTime }),
    }),
  ),
})

export const isEvents = watched({
  events: listOf({
    id: isText,
    time: isTime,
    type: isText,
    name: mayBeText,
    payload: mayBeText,
    members: mayBe(listOf(named)),
    more_members: mayBe(isNumber),
  }),
})

export const isHosts = watched({
  self: isText,
  hosts: listOf({
    ...named,
    member: isText,
    state: isText,
    labels: isMapOf(isText),
    fetching: texts,
    warnings: texts,
  }),
  replicas: listOf({
    project: isText,
    service: isText,
    number: isNumber,
    host: mayBeText,
    only: mayBeText,
    why: mayBeText,
    stuck: mayBeText,
    unfit: isMapOf(isText),
    status: mayBe(isChild),
  }),
  notices: listOf({ text: isText, time: isTime }),
})

export const isServices = watched({
  services: listOf({
    project: isText,
    name: isText,
    image: isText,
    version: isText,
    state: isText,
    needs: texts,
    open_at: listOf({ port: isNumber, at: isText }),
    previous: mayBe(hasFields({ image: isText, version: isText, differs: texts })),
    trouble: mayBe(hasFields({ version: isText, reason: isText, lines: texts })),
  }),
})

export const isMoments = watched({
  moments: listOf({
    time: isTime,
    text: isText,
    about: texts,
    level: (one) => STATUS_LEVELS.some((level) => level === one),
  }),
})

export const isUsage = hasFields({
  usage: isMapOf(listOf({ at: isNumber, cpu: isNumber, memory: isNumber, connections: isNumber })),
})

export const isLogLine = hasFields({ time: isText, stream: isLike(/^std(out|err)$/), line: isText })

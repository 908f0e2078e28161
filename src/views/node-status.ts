// Reads a node's status.json, or its answer to `GET /v1/node`. The node may run another version, so
// states and times may be any string, lists may be absent, and unknown fields are dropped.

import * as v from 'valibot'
import { parseJsonAs, StoredStepsSchema } from '../lib/json-schemas.ts'
import { TolerantTaskStatusSchema } from '../spec/task/status.ts'

const optionalString = v.exactOptional(v.string())
const stringList = v.optional(v.array(v.string()), () => [])

const task = TolerantTaskStatusSchema.entries

const ChildSchema = v.object({
  ...task,
  since: v.optional(task.since),
  restarts: v.number(),
  health: v.optional(v.object(task.health.wrapped.entries)),
  warnings: stringList,
})

const PartitionSchema = v.object({
  split: v.boolean(),
  isolated: v.boolean(),
  seen: v.number(),
  known: v.number(),
  missing: v.array(
    v.object({
      id: v.string(),
      name: v.string(),
      role: v.string(),
      state: v.string(),
      since: v.string(),
    }),
  ),
})

const NodeStatusSchema = v.object({
  id: v.string(),
  name: v.string(),
  role: v.string(),
  cluster: v.string(),
  phase: v.string(),
  // What the node advertises, under the names of NodeInfo.
  version: optionalString,
  timestamp: optionalString,
  reach: optionalString,
  relay: optionalString,
  peer_port: optionalString,
  epoch: optionalString,
  serf_ip: optionalString,
  serf_port: optionalString,
  service_ip: optionalString,
  service_port: optionalString,
  ports: v.exactOptional(v.record(v.string(), v.array(v.string()))),
  warnings: stringList,
  steps: StoredStepsSchema,
  partition: v.exactOptional(PartitionSchema),
  children: v.optional(v.array(ChildSchema), () => []),
})

export type ReportedChild = v.InferOutput<typeof ChildSchema>

export type ReportedNodeStatus = v.InferOutput<typeof NodeStatusSchema>

/** Undefined if there is no status, or one that this version cannot read. */
export const parseStatus = (text: string | undefined): ReportedNodeStatus | undefined =>
  parseJsonAs(NodeStatusSchema, text)

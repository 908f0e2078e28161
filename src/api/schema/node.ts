import * as v from 'valibot'
import { described, describedString, TimestampSchema } from '../../lib/described-schemas.ts'
import { CountSchema } from '../../lib/json-schemas.ts'
import { TaskStatusSchema } from '../../spec/task/status.ts'
import { StepsSchema } from '../../views/schema/problem.ts'
import { MemberIdSchema, PortsSchema, StartTimeSchema } from './catalog.ts'
import { IndexSchema, ProblemSchema } from './common.ts'

export const ChildrenSchema = v.strictObject({
  index: IndexSchema,
  children: v.array(TaskStatusSchema),
})

export const PartitionSchema = v.strictObject({
  split: described(v.boolean(), 'Members are missing.'),
  isolated: described(v.boolean(), 'The node itself is cut off from the cluster.'),
  seen: described(CountSchema, 'Members that the node sees, including itself.'),
  known: CountSchema,
  missing: v.array(
    v.strictObject({
      id: MemberIdSchema,
      name: v.string(),
      role: v.string(),
      state: v.picklist(['cut or dead', 'no gossip', 'not reached']),
      since: described(TimestampSchema, 'When the member was last seen.'),
    }),
  ),
})

export const NodeSchema = v.strictObject({
  index: IndexSchema,
  id: v.string(),
  name: v.string(),
  role: v.string(),
  address: v.optional(
    describedString(
      'The address that `NAME.node.serf` resolves to on this node, even while the service is hidden.',
    ),
  ),
  cluster: v.string(),
  version: v.string(),
  reach: described(
    v.picklist(['engine', 'hosts']),
    'Where the node is reachable from: only its own Docker engine, or every host of the cluster.',
  ),
  needs: v.optional(v.array(describedString('A role or service that its children need or want.'))),
  relay: v.optional(
    describedString(
      'The container that publishes the ports that the node has not published itself.',
    ),
  ),
  phase: v.picklist(['waiting', 'joining', 'up', 'drained', 'stopping']),
  ports: PortsSchema,
  serf_ip: v.string(),
  serf_port: v.string(),
  service_ip: v.optional(
    describedString('The address of the service. Absent if the service is hidden.'),
  ),
  service_port: v.string(),
  timestamp: StartTimeSchema,
  peer_port: v.optional(describedString('The port of the peer channel, as other nodes reach it.')),
  epoch: v.optional(describedString('The epoch of the gossip key. Absent if it is 0.')),
  warnings: v.array(v.string()),
  steps: StepsSchema,
  /** Absent until the node's first partition check. */
  partition: v.optional(PartitionSchema),
  children: v.array(TaskStatusSchema),
})

export const LogLineSchema = described(
  v.union([
    v.strictObject({
      /** When the engine received the line. */
      time: TimestampSchema,
      stream: v.picklist(['stdout', 'stderr']),
      line: v.string(),
    }),
    v.strictObject({ error: ProblemSchema }),
  ]),
  'One line of NDJSON. If reading fails midway, the last line has `error`.',
)

export const ChannelsSchema = v.strictObject({
  channels: v.array(
    v.strictObject({
      id: MemberIdSchema,
      name: v.string(),
      channel: described(
        v.picklist(['ok', 'unreachable', 'none', 'unknown']),
        '`none`: the member has no peer channel, for example because it is a plain Serf agent.',
      ),
    }),
  ),
})

export const KeysSchema = v.strictObject({
  epoch: described(CountSchema, 'The epoch in use.'),
  epochs: described(v.array(CountSchema), 'All epochs whose keys this node has.'),
  members: described(CountSchema, 'Live members, including this one.'),
  kept_for: described(v.array(v.string()), 'Absent members for which older keys are retained.'),
})

export const HealthSchema = v.strictObject({ status: v.picklist(['ok']) })

const SettingsStatusesSchema = v.array(
  v.strictObject({
    name: v.string(),
    state: v.picklist(['applied', 'pending', 'unreachable']),
    problems: v.array(describedString('What it could not apply.')),
    steps: StepsSchema,
  }),
)

export const HostSettingsSchema = v.strictObject({
  settings: described(v.record(v.string(), v.string()), 'Those that are set.'),
  hosts: SettingsStatusesSchema,
  certificates_until: v.optional(
    described(TimestampSchema, 'When the last stored certificate or back-off ends.'),
  ),
  ingress: v.optional(
    described(
      v.strictObject({
        hosts: SettingsStatusesSchema,
        floating_hosts: described(SettingsStatusesSchema, 'For `floating_address`.'),
        floating_holders: v.array(describedString('A host that has the floating address.')),
      }),
      'The same for the settings of ingress. Absent while there is no route.',
    ),
  ),
})

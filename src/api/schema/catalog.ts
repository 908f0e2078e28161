import * as v from 'valibot'
import { described, describedString } from '../../lib/described-schemas.ts'
import { CountSchema } from '../../lib/json-schemas.ts'
import { IndexSchema } from './common.ts'

const StaleSchema = described(v.boolean(), 'Serf is not responding. This is the last known state.')

export const MemberIdSchema = describedString("Serf's member name.")

export const MemberStatusSchema = v.picklist(['alive', 'leaving', 'left', 'failed', 'none'])

export const PortsSchema = described(
  v.record(v.string(), v.array(v.string())),
  'Each container port with the ports at which it can be reached: `{"80/tcp": ["80"]}`.',
)

export const StartTimeSchema = describedString(
  "The start time of the node's container, in Unix seconds.",
)

export const MemberSchema = v.strictObject({
  id: MemberIdSchema,
  name: describedString('The display name.'),
  role: v.string(),
  addr: v.string(),
  port: CountSchema,
  status: MemberStatusSchema,
  tags: v.record(v.string(), v.string()),
  refused: v.optional(
    describedString('The field that is invalid. The service of this member is not used.'),
  ),
})

export const MembersSchema = v.strictObject({
  index: IndexSchema,
  stale: StaleSchema,
  self: describedString('The id of this node.'),
  members: v.array(MemberSchema),
})

export const ServiceSchema = v.strictObject({
  id: MemberIdSchema,
  name: v.string(),
  role: v.string(),
  ports: PortsSchema,
  serf_ip: v.string(),
  serf_port: v.string(),
  service_ip: v.string(),
  service_port: v.string(),
  timestamp: StartTimeSchema,
})

export const ServicesSchema = v.strictObject({
  index: IndexSchema,
  stale: StaleSchema,
  services: v.array(ServiceSchema),
})

export const LeadersSchema = v.strictObject({
  index: IndexSchema,
  stale: StaleSchema,
  leaders: v.array(
    v.strictObject({
      role: v.string(),
      id: MemberIdSchema,
      name: v.string(),
      service_ip: v.string(),
      ports: PortsSchema,
      epoch: v.optional(
        described(
          CountSchema,
          'The epoch of the leadership claim; it grows with each claim. Absent if no node has claimed to lead.',
        ),
      ),
    }),
  ),
})

export const LeadSchema = v.strictObject({ role: v.string(), epoch: CountSchema })

export const NamesSchema = v.strictObject({
  names: v.array(
    v.strictObject({
      name: describedString('A role, or `all.` and a role.'),
      ip: describedString('The address of the name in the hosts file of this node.'),
      forwarded: described(
        v.boolean(),
        "The address belongs to this node's proxy, which forwards connections to the members.",
      ),
      members: described(v.array(v.string()), 'The member names of the backends.'),
    }),
  ),
})

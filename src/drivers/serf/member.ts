import { formatIpBytes } from './address.ts'
import {
  WireBytesSchema,
  WireStringSchema,
  wireEnum,
  wireMap,
  wireStruct,
  wireUint,
} from './wire-schema.ts'

const STATUSES = ['none', 'alive', 'leaving', 'left', 'failed'] as const

export type SerfMemberStatus = (typeof STATUSES)[number]

/** A member as Serf lists it. The member itself chose every string here, so validate before use. */
export type SerfMember = {
  name: string
  /** An IPv4 or IPv6 address; empty if the member sent an invalid one. */
  addr: string
  port: number
  /** Has no prototype. Invalid UTF-8 becomes U+FFFD. */
  tags: Record<string, string>
  status: SerfMemberStatus
}

export const SerfMemberSchema = wireStruct(
  {
    Name: WireStringSchema,
    Addr: WireBytesSchema,
    Port: wireUint(0xffff),
    Tags: wireMap(WireStringSchema),
    Status: wireEnum(STATUSES),
  },
  (fields): SerfMember => ({
    name: fields.Name,
    addr: formatIpBytes(fields.Addr),
    port: fields.Port,
    tags: fields.Tags,
    status: fields.Status,
  }),
)

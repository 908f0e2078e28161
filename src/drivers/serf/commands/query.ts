import {
  checkUint,
  encodePayload,
  type SerfCommand,
  type SerfPayload,
  type SerfStreamCommand,
} from '../command.ts'
import {
  createParser,
  WireBytesSchema,
  WireStringSchema,
  wireEnum,
  wireStruct,
} from '../wire-schema.ts'

export type QueryRequest = {
  name: string
  payload?: SerfPayload
  /** Exact member names; empty or absent means all. */
  filterNodes?: readonly string[]
  /** Go regular expressions by tag. They match anywhere in the value unless anchored. */
  filterTags?: Record<string, string>
  /** How long responses are accepted. By default Serf derives it from the cluster size. */
  timeoutMs?: number
  /** Ask each member to acknowledge the query. */
  requestAck?: boolean
}

/** `ack` and `done` have no payload, `done` has no `from`. */
export type QueryRecord = {
  type: 'ack' | 'response' | 'done'
  from: string
  payload: Uint8Array
}

const QueryRecordSchema = wireStruct(
  { Type: wireEnum(['ack', 'response', 'done']), From: WireStringSchema, Payload: WireBytesSchema },
  ({ Type, From, Payload }): QueryRecord | undefined =>
    // At the deadline Serf may send any number of records without a sender before `done`
    // (hashicorp/serf#408: it reads from a channel that is already closed).
    From === '' && Type !== 'done' ? undefined : { type: Type, from: From, payload: Payload },
)

// > {FilterNodes: [str], FilterTags: {str: str}, RequestAck: bool, RelayFactor: uint8,
//    Timeout: int64 nanoseconds, Name: str, Payload: bin}
// < records {Type: ack | response | done, From: str, Payload: bin}, `done` at the deadline
export const query: SerfStreamCommand<QueryRequest, QueryRecord> = {
  name: 'query',
  request: ({ name, payload, ...rest }) => ({
    FilterNodes: rest.filterNodes ?? [],
    FilterTags: rest.filterTags ?? {},
    RequestAck: rest.requestAck ?? false,
    RelayFactor: 0,
    Timeout: checkUint('query: timeoutMs', Math.round(rest.timeoutMs ?? 0), 3_600_000) * 1e6,
    Name: name,
    Payload: encodePayload(payload),
  }),
  record: createParser(QueryRecordSchema),
  isLast: ({ type }) => type === 'done',
}

// > {ID: uint64, Payload: bin}      (the ID of a `query` event, valid only on its connection)
export const respond: SerfCommand<{ id: number; payload?: SerfPayload }, void> = {
  name: 'respond',
  request: ({ id, payload }) => ({
    ID: checkUint('respond: id', id, Number.MAX_SAFE_INTEGER),
    Payload: encodePayload(payload),
  }),
}

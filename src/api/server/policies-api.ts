import type { ApiBody } from '../schema/components.ts'

export type PoliciesApi = {
  jobs(): Promise<ApiBody<'Jobs'>['jobs']>
  /** Resolves to the planned time of the run, in Unix ms. */
  runJob(serviceKey: string): Promise<number>
  alerts(): Promise<Omit<ApiBody<'Alerts'>, 'index'>>
  testAlerts(): Promise<ApiBody<'AlertTest'>['receivers']>
  /** Measures this host's autoscaled replicas. */
  load(): Promise<object>
  ingressKeys(): Promise<ApiBody<'IngressKeys'>>
  custody: CustodyApi
}

/** Each acts on this host's data, and resolves to the id of a move, handover or snapshot if it makes one. */
export type CustodyApi = {
  move(request: ApiBody<'VolumeMove'>): Promise<string>
  cancel(request: ApiBody<'TransferId'>): Promise<undefined>
  copy(request: ApiBody<'VolumeCopy'>): Promise<string>
  promote(request: ApiBody<'Promotion'>): Promise<string | undefined>
  snapshot(request: ApiBody<'VolumeName'>, signal: AbortSignal): Promise<string>
  import(request: ApiBody<'VolumeImport'>): Promise<string>
  listSets(): Promise<ApiBody<'VolumeSets'>>
  snapshotSet(request: ApiBody<'SetSnapshot'>, signal: AbortSignal): Promise<string>
  importSet(request: ApiBody<'SetImport'>): Promise<ApiBody<'SetImportResult'>>
  convert(request: ApiBody<'VolumeConvert'>, signal: AbortSignal): Promise<ApiBody<'Conversion'>>
  cancelConversion(request: ApiBody<'VolumeName'>): Promise<undefined>
  lease(request: ApiBody<'TransferId'>, signal: AbortSignal): Promise<undefined>
  accept(request: ApiBody<'VolumeName'>): Promise<undefined>
}

// The field names and values here are those of `serfnode doctor --json`.

type HostCheck =
  | 'node'
  | 'version'
  | 'packages'
  | 'reboot'
  | 'engine'
  | 'nat'
  | 'disk'
  | 'load'
  | 'clock'
  | 'service-names'
  | 'outside-names'

type PairCheck = 'ports' | 'tunnel' | 'packet-size'

export type HostName = { id: string; name: string }

/** `warning`: it works, but not as it should. `unchecked`: it could not be tried. */
export type Verdict =
  | { status: 'ok' | 'unchecked'; detail: string; fix?: undefined }
  | { status: 'warning' | 'failed'; detail: string; fix: string }

/** With `peer`, it is about the way from `host` to that host. */
export type Finding = { check: HostCheck | PairCheck; host: HostName; peer?: HostName } & Verdict

export const ok = (detail: string): Verdict => ({ status: 'ok', detail })

export const unchecked = (detail: string): Verdict => ({ status: 'unchecked', detail })

export const warning = (detail: string, fix: string): Verdict => ({
  status: 'warning',
  detail,
  fix,
})

export const failed = (detail: string, fix: string): Verdict => ({ status: 'failed', detail, fix })

export const isFailed = ({ status }: Verdict): boolean => status === 'failed'

export const needsFix = ({ fix }: Verdict): boolean => fix !== undefined

/** The PATH of a root shell may lack the folders of dockerd and its helpers. */
export const systemPath = (): string => `${process.env['PATH'] ?? ''}:/usr/sbin:/sbin:/usr/bin:/bin`

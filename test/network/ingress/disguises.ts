// What a visitor may send to get past a guard, and the ordinary requests that look similar.

const words = (text: string): string[] => text.split(/\s+/)

/** Beside the guarded `/admin`, `/lan`, `/Kiosk` and `/app/admin`, and the open `/`, `/admin/public` and stripped `/app`. */
export const AMBIGUOUS_PATHS =
  words(String.raw`//admin /./admin /x/../admin /x/%2e%2E/lan /x/..;/lan /x%2f..%2fadmin /%61dmin /%2561dmin /ADMIN
  /admin%2fx /admin\x /admin%5Cx /admin;x /;x/admin /;x%2fy/admin //x/admin /admin%00 /%61dmin/%zz /admin/public/.. /%61dmin/PUBLIC
  /admin%0a /lan%0A /admin%0d%0a /%09admin /x%1f /x%7F /admin%250a /admin%2500x /%25%36%31dmin /%u0061dmin
  /admin%20 /%20/admin /admin%a0 /admin%C2%85 /admin%25c2%25a0 /admin%e2%80%a8 /admin%e3%80%80 /%ef%bb%bfadmin
  /admin%3Fx /admin%23 /admin#x /admin/public/..%20 /admin/public/..%3f /admin/public/%3f/..%20/..%20/x
  /adm%C4%B1n /%E2%84%AA%C4%B0o%C5%BFk /admin. /admin.json /kiosk.css /index.php/admin /app/index.php/admin/x
  /app/\x/admin /app/%2Fx/admin`)

/** `/admin.css` is a route of its own. */
export const ORDINARY_PATHS =
  words(`/A%2Fb//c;d/e /100%25 /caf%C3%A9 /%E5%95%86/admin /admin%C3%A0 /.git/a..b /admin/public/X?a=/../ /x?text=a%0D%0Ab%00
  /my%20file /50%25%2020 /indirim-%2510 /why%3F /c%23 /administrator /admin-x /admin.css /app.js /index.php/x /x/admin.json`)

/** A trusted proxy may send these. */
export const ADDRESS_HEADERS =
  words(`True-Client-IP Client-IP X-Client-IP X-Cluster-Client-IP Fastly-Client-IP Fly-Client-IP Proxy-Client-IP WL-Proxy-Client-IP
  CF-Connecting-IP CF-Connecting-IPv6 CF-Pseudo-IPv4 DO-Connecting-IP CloudFront-Viewer-Address X-Azure-ClientIP X-Azure-SocketIP
  X-Appengine-User-IP X-Appengine-Remote-Addr X-Envoy-External-Address X-Originating-IP X-Remote-IP X-Remote-Addr Remote-Addr
  X-Original-For X-Original-Forwarded-For`)

/** Nobody may send these. */
export const RESERVED_HEADERS =
  words(`Forwarded Forwarded-For X-Forwarded X-Forwarded-For X-Forwarded-Proto X-Forwarded-Ssl X-Real-IP Proxy
  X-Original-URL X-Original-URI X-Rewrite-URL X-Envoy-Original-Path X-Invoke-Path X-Matched-Path Unencoded-URL SCRIPT_NAME
  X-Script-Name PATH_INFO X-Host X-Original-Host X-HTTP-Host-Override
  X_Forwarded_For X.Forwarded.For X-Real_IP X~Real.IP X_Original.URL True_Client_IP CF.Connecting-IP HTTP_CLIENT_IP HTTP-Client-IP HTTP_X_FORWARDED_FOR`)

export const ORDINARY_HEADERS = words(
  'X-Request-Id X_Api.Key Proxy-Authorization X-Hostname X-Shop-Client-IP CF-IPCountry Remote-User',
)

export const toHeaders = (names: string[]) =>
  Object.fromEntries(names.map((name) => [name.toLowerCase(), '198.51.100.1']))

export const ALL_HEADERS = toHeaders([...ADDRESS_HEADERS, ...RESERVED_HEADERS, ...ORDINARY_HEADERS])

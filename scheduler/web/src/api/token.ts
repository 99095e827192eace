// A token arrives in the fragment, which no server and no log ever sees, and
// leaves the address bar at once, so that a copied address does not carry it.
const key = 'sluice.token';

let failedLink: Error | undefined;

/** linkFailure says why the link in the address did not sign this browser in. */
export const linkFailure = (): Error | undefined => failedLink;

/** hasToken tells whether the address holds a token or a sign-in link. */
export const hasToken = (): boolean => /(?:^#|&)(?:token|link)=./.test(location.hash);

/** takeToken signs in with the address's fragment. A link's token allows no request, so the page waits for its exchange. */
export async function takeToken(): Promise<void> {
  if (!hasToken()) return;
  const fragment = new URLSearchParams(location.hash.slice(1));
  const remember = location.search === '?remember'; // A login link of Settings has this query.
  history.replaceState(history.state, '', location.pathname + (remember ? '' : location.search));
  const link = fragment.get('link');
  if (link) await redeem(link);
  else setToken(fragment.get('token') ?? '', remember);
}

const post = (path: string, bearer: string) => fetch(new URL(path, document.baseURI), { method: 'POST', headers: { Authorization: 'Bearer ' + bearer } });

async function redeem(link: string): Promise<void> {
  try {
    const res = await post('session/link', link);
    if (res.ok) sessionStorage.removeItem(key); // An earlier token of this tab would hide the new cookie.
    else failedLink = new Error(((await res.json()) as { error: { text: string } }).error.text);
  } catch {
    failedLink = new Error('the link did not reach the server; open it again');
  }
}

export function token(): string {
  return sessionStorage.getItem(key) ?? '';
}

/** setToken shows a token from now on, and has the server keep it in a cookie instead, which no script can read and other tabs share. */
export function setToken(value: string, remember = false): void {
  failedLink = undefined;
  if (!value) {
    sessionStorage.removeItem(key);
    return;
  }
  sessionStorage.setItem(key, value);
  void post(remember ? 'session?remember=true' : 'session', value)
    .then((r) => { if (r.ok && token() === value) sessionStorage.removeItem(key); })
    .catch(() => undefined); // without a session it stays this tab's
}

// The token arrives in the fragment, which no server and no log ever sees, and
// leaves the address bar at once, so that a copied address does not carry it.
const key = 'sluice.token';

export function takeToken(): void {
  const m = /(?:^#|&)token=([^&]+)/.exec(location.hash);
  if (!m) return;
  setToken(decodeURIComponent(m[1]));
  history.replaceState(history.state, '', location.pathname + location.search);
}

export function token(): string {
  return sessionStorage.getItem(key) ?? '';
}

/** setToken shows a token from now on, and has the server keep it in a cookie instead, which no script can read and other tabs share. */
export function setToken(value: string): void {
  if (!value) {
    sessionStorage.removeItem(key);
    return;
  }
  sessionStorage.setItem(key, value);
  void fetch(new URL('session', document.baseURI), { method: 'POST', headers: { Authorization: 'Bearer ' + value } })
    .then((r) => { if (r.ok && token() === value) sessionStorage.removeItem(key); })
    .catch(() => undefined); // without a session it stays this tab's
}

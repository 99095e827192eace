import { Link, Navigate, useLocation } from '@tanstack/react-router';
import { useCaller, useIncidents, useOwnsMachines } from '../api/queries';
import { isAt, type Page, sectionAt, sections, tenantPages } from '../fmt/pages';
import { useShown } from './cluster';
import { Loading } from './known';

function Entry({ name, page, current, counts }: { name: string; page: Page; current: boolean; counts: boolean }) {
  return (
    <Link to={page.to} className={current ? 'active' : undefined} activeProps={{}} activeOptions={{ exact: true, includeSearch: false }}>
      {name}{counts ? <IncidentCount /> : null}
    </Link>
  );
}

/** Sections is the main menu. Its first entry counts the incidents. */
export function Sections({ signedIn }: { signedIn: boolean }) {
  const here = sectionAt(useLocation().pathname);
  return (
    <nav className="nav" aria-label="Sections">
      {sections.map((s, i) => <Entry key={s.name} name={s.name} page={s.pages[0]} current={s === here} counts={signedIn && i === 0} />)}
    </nav>
  );
}

/** Pages lists the pages of the open section, if it has several. */
export function Pages() {
  const { pathname } = useLocation();
  const may = useCaller().data?.may;
  const shown = useShown();
  const isListed = (page: Page) => (!page.needs || may?.includes(page.needs)) && (!page.feature || shown(page.feature) || isAt(page, pathname));
  const pages = sectionAt(pathname)?.pages.filter(isListed) ?? [];
  if (pages.length < 2) return null;
  return (
    <nav className="nav" aria-label="Pages">
      {pages.map((page) => <Entry key={page.to} name={page.name} page={page} current={isAt(page, pathname)} counts={page.to === '/incidents'} />)}
    </nav>
  );
}

/** TenantPages is the menu of a tenant's people. */
export function TenantPages() {
  const { pathname } = useLocation();
  const owns = useOwnsMachines().data;
  const pages = tenantPages.filter((page) => owns || page.to !== '/machines');
  return (
    <nav className="nav" aria-label="Pages">
      {pages.map((page) => <Entry key={page.to} name={page.name} page={page} current={isAt(page, pathname)} counts={page.to === '/machines'} />)}
    </nav>
  );
}

/** TenantHome leads a tenant's people to the first page of their menu. */
export function TenantHome() {
  const owns = useOwnsMachines();
  return owns.isPending ? <Loading /> : <Navigate to={owns.data ? '/machines' : '/jobs'} replace />;
}

function IncidentCount() {
  const list = useIncidents().data?.incidents ?? [];
  return list.length ? <span className={`badge ${list.some((i) => i.severity === 'critical') ? 'bad' : 'warn'}`}>{list.length}</span> : null;
}

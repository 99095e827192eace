LOCK TABLE sluice.days, sluice.hours, sluice.jobs, sluice.payments, sluice.copied IN ACCESS EXCLUSIVE MODE;

-- Two servers behind a pooler may have written a day twice. One row of each key stays, and the day is copied again.
WITH gone AS (
	DELETE FROM sluice.days WHERE ctid IN (SELECT ctid FROM (
		SELECT ctid, row_number() OVER (PARTITION BY day, site, hall, entity, use, coin, model, tenant, person, simulated, coalesce(corrects, '')) AS n FROM sluice.days) numbered WHERE n > 1) RETURNING day)
UPDATE sluice.copied SET digest = 'doubled' WHERE day IN (SELECT day FROM gone);
CREATE UNIQUE INDEX IF NOT EXISTS days_key ON sluice.days (day, site, hall, entity, use, coin, model, tenant, person, simulated, coalesce(corrects, ''));

WITH gone AS (
	DELETE FROM sluice.hours WHERE ctid IN (SELECT ctid FROM (
		SELECT ctid, row_number() OVER (PARTITION BY day, hour, site, hall, entity, use, coin, model, tenant, person, simulated, coalesce(corrects, '')) AS n FROM sluice.hours) numbered WHERE n > 1) RETURNING day)
UPDATE sluice.copied SET digest = 'doubled' WHERE day IN (SELECT day FROM gone);
CREATE UNIQUE INDEX IF NOT EXISTS hours_key ON sluice.hours (day, hour, site, hall, entity, use, coin, model, tenant, person, simulated, coalesce(corrects, ''));

WITH gone AS (
	DELETE FROM sluice.jobs WHERE ctid IN (SELECT ctid FROM (
		SELECT ctid, row_number() OVER (PARTITION BY day, job, site, hall, entity, use, coin, model, tenant, person, simulated, coalesce(corrects, '')) AS n FROM sluice.jobs) numbered WHERE n > 1) RETURNING day)
UPDATE sluice.copied SET digest = 'doubled' WHERE day IN (SELECT day FROM gone);
CREATE UNIQUE INDEX IF NOT EXISTS jobs_key ON sluice.jobs (day, job, site, hall, entity, use, coin, model, tenant, person, simulated, coalesce(corrects, ''));

-- Two equal payments may both be true: only the books can tell. Their copy numbers those of each day.
ALTER TABLE sluice.payments ADD COLUMN IF NOT EXISTS nth integer;
UPDATE sluice.copied SET digest = 'unnumbered' WHERE day IN (SELECT day FROM sluice.payments WHERE nth IS NULL);
CREATE UNIQUE INDEX IF NOT EXISTS payments_key ON sluice.payments (day, nth);

CREATE TABLE sluice.copier (name text NOT NULL, until timestamptz NOT NULL);
INSERT INTO sluice.copier VALUES ('', now());

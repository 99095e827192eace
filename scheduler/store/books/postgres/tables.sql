CREATE TABLE sluice.about (
	version integer NOT NULL,
	cluster text NOT NULL
);
CREATE TABLE sluice.copied (
	day date PRIMARY KEY,
	digest text NOT NULL,
	at timestamptz NOT NULL DEFAULT now()
);
CREATE TABLE sluice.days (
	day date NOT NULL,
	site text NOT NULL, hall text NOT NULL, entity text NOT NULL, use text NOT NULL, coin text NOT NULL, model text NOT NULL, tenant text NOT NULL, person text NOT NULL,
	simulated boolean NOT NULL, corrects text,
	device_ms bigint NOT NULL, watt_ms bigint NOT NULL, revenue_micro bigint NOT NULL, energy_micro bigint NOT NULL,
	unpriced_watt_ms bigint NOT NULL, unpriced_mining_ms bigint NOT NULL, unpriced_megahashes bigint NOT NULL, lost_ms bigint NOT NULL, lost_micro bigint NOT NULL,
	coins_nano bigint NOT NULL, unpriced_coins_nano bigint NOT NULL, estimated_watt_ms bigint NOT NULL
);
CREATE TABLE sluice.hours (hour timestamptz NOT NULL, LIKE sluice.days);
CREATE TABLE sluice.jobs (job bigint NOT NULL, LIKE sluice.days);
CREATE INDEX ON sluice.days (day);
CREATE INDEX ON sluice.hours (day);
CREATE INDEX ON sluice.jobs (day);
CREATE INDEX ON sluice.jobs (job);
CREATE TABLE sluice.payments (
	day date NOT NULL,
	time timestamptz NOT NULL,
	coin text NOT NULL, units numeric NOT NULL,
	kind text NOT NULL, pool text NOT NULL, wallet text NOT NULL, entity text NOT NULL, worker text NOT NULL, transaction text NOT NULL, address text NOT NULL, file text NOT NULL,
	price numeric, value numeric, price_from text
);
CREATE INDEX ON sluice.payments (day);

CREATE FUNCTION sluice.kind(simulated boolean) RETURNS text LANGUAGE sql IMMUTABLE AS $$ SELECT CASE WHEN simulated THEN 'simulated' ELSE 'real' END $$;

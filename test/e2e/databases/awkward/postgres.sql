-- What a dump of PostgreSQL tends to lose, or cannot load again.
SET synchronous_commit = off;
CREATE ROLE app LOGIN PASSWORD 'old' CONNECTION LIMIT 20;
CREATE ROLE "Team ""ü"" lead" CREATEROLE;
CREATE ROLE readers;
COMMENT ON ROLE readers IS 'two
lines';
GRANT readers TO "Team ""ü"" lead" WITH ADMIN OPTION;
GRANT readers TO app GRANTED BY "Team ""ü"" lead";
GRANT pg_monitor TO app;
ALTER ROLE app SET search_path = shop, "$user", public;
ALTER ROLE app IN DATABASE postgres SET work_mem = '7MB';
ALTER DATABASE postgres SET statement_timeout = '1h';
GRANT CREATE ON DATABASE postgres TO app;

CREATE EXTENSION citext;
CREATE SCHEMA shop AUTHORIZATION app;
ALTER DEFAULT PRIVILEGES FOR ROLE app IN SCHEMA shop GRANT SELECT ON TABLES TO readers;
CREATE TYPE shop.state AS ENUM ('new', 'paid');
CREATE FUNCTION shortest() RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT 2';
CREATE FUNCTION is_name(text) RETURNS boolean IMMUTABLE LANGUAGE plpgsql AS 'BEGIN RETURN length($1) >= shortest(); END';
CREATE TABLE shop.orders (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, buyer citext CHECK (is_name(buyer)), state shop.state, scan bytea);
ALTER TABLE shop.orders OWNER TO app, ENABLE ROW LEVEL SECURITY;
CREATE POLICY paid ON shop.orders TO readers, "Team ""ü"" lead" USING (state = 'paid');
INSERT INTO shop.orders (buyer, state, scan) VALUES ('Zoë', 'paid', convert_to(repeat('x', 9000000), 'UTF8'));
-- This view needs the primary key, so pg_dump creates it in two steps.
CREATE VIEW shop.buyers AS SELECT id, buyer FROM shop.orders GROUP BY id;
CREATE MATERIALIZED VIEW shop.totals AS SELECT count(*) FROM shop.buyers;
CREATE TABLE shop.visits (day date PRIMARY KEY) PARTITION BY RANGE (day);
CREATE TABLE shop.visits_rest PARTITION OF shop.visits DEFAULT;
INSERT INTO shop.visits VALUES ('2020-02-29');
SELECT lo_from_bytea(4711, 'a large object');
GRANT SELECT ON LARGE OBJECT 4711 TO readers;
CREATE PUBLICATION sales FOR TABLE shop.orders;
CREATE SUBSCRIPTION feed CONNECTION 'host=/nowhere' PUBLICATION feed WITH (connect = false);

-- Its server is out of reach by the time of the restore.
CREATE EXTENSION postgres_fdw;
CREATE SERVER other FOREIGN DATA WRAPPER postgres_fdw OPTIONS (dbname 'template1');
CREATE USER MAPPING FOR CURRENT_USER SERVER other;
CREATE FOREIGN TABLE languages (lanname name) SERVER other OPTIONS (schema_name 'pg_catalog', table_name 'pg_language');
CREATE MATERIALIZED VIEW remote AS TABLE languages;
ALTER SERVER other OPTIONS (host '/nowhere');

-- Rows that look like the statements which a restore edits.
CREATE TABLE lines (line text);
INSERT INTO lines VALUES ('\.'), ('\connect dbname=postgres'), ('CREATE DATABASE "postgres" WITH TEMPLATE = template0;'),
  ($$SELECT pg_catalog.set_config('search_path', '', false);$$),
  ($$SELECT format('DROP SCHEMA %I CASCADE', nspname) FROM pg_namespace$$),
  ('-- PostgreSQL database dump complete'), ('COMMIT;');

CREATE FUNCTION refuse() RETURNS event_trigger LANGUAGE plpgsql AS $$BEGIN RAISE 'nothing is dropped here'; END$$;
CREATE EVENT TRIGGER keep ON ddl_command_start WHEN TAG IN ('DROP SCHEMA', 'DROP SUBSCRIPTION') EXECUTE FUNCTION refuse();

CREATE DATABASE "it's a=b ""ü""" TEMPLATE template0 ENCODING LATIN1 LOCALE 'C' OWNER app;
CREATE DATABASE model IS_TEMPLATE true;
CREATE DATABASE closed;
\connect -reuse-previous=on "dbname='it\'s a=b ""ü""'"
SET client_encoding = UTF8;
CREATE TABLE words AS SELECT 'café' AS word;
\connect model
CREATE TABLE defaults AS SELECT 1 AS id;
ALTER DATABASE model SET default_transaction_read_only = on;
\connect closed
CREATE TABLE archive AS SELECT 1 AS id;
\connect template1
CREATE TABLE inherited AS SELECT 1 AS id;
ALTER DATABASE closed ALLOW_CONNECTIONS false;

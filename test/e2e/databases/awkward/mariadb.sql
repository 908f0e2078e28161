-- What a dump of MariaDB tends to lose, or cannot load again.
SET NAMES utf8mb4;
INSTALL SONAME 'auth_ed25519';
CREATE USER clerk IDENTIFIED BY 'old' WITH MAX_USER_CONNECTIONS 20;
CREATE USER `o'brien ü`@`10.%` IDENTIFIED VIA unix_socket OR ed25519 USING PASSWORD('old');
CREATE ROLE readers;
CREATE ROLE managers;
GRANT readers TO managers;
GRANT managers TO clerk;
SET DEFAULT ROLE managers FOR clerk;

CREATE DATABASE `-it's ``ü`` *` CHARACTER SET latin1 COMMENT 'odd';
CREATE TABLE `-it's ``ü`` *`.words (word varchar(9) PRIMARY KEY);
INSERT INTO `-it's ``ü`` *`.words VALUES ('café');

CREATE DATABASE shop;
USE shop;
CREATE SEQUENCE numbers NOCACHE;
CREATE TABLE orders (id int PRIMARY KEY DEFAULT NEXTVAL(numbers), front longblob, back longblob, flags bit(3), place point,
  twice int AS (id * 2) STORED, hidden int INVISIBLE DEFAULT 7, word varchar(9) CHARACTER SET latin1,
  FOREIGN KEY (word) REFERENCES `-it's ``ü`` *`.words (word));
-- In a dump, this value is longer than the server's limit for a statement.
INSERT INTO orders (front, flags, place, word) VALUES (REPEAT(x'00', 9000000), 5, POINT(1, 2), 'café');
CREATE DATABASE billing;
CREATE TABLE billing.bills (id int PRIMARY KEY DEFAULT NEXTVAL(shop.numbers), due date);
SET STATEMENT sql_mode = ALLOW_INVALID_DATES FOR INSERT INTO billing.bills (due) VALUES ('2021-02-31');
CREATE TABLE prices (id int PRIMARY KEY, price int) WITH SYSTEM VERSIONING;
INSERT INTO prices VALUES (1, 10);
UPDATE prices SET price = 20;
CREATE TABLE `lines` (id int PRIMARY KEY, line text);
INSERT INTO `lines` VALUES (1, '\n-- Dump completed\nLOCK TABLES `lines` WRITE;\nGRANT USAGE ON *.* TO `a`@`%` IDENTIFIED BY PASSWORD \'x\';\r\n');
CREATE DEFINER = clerk VIEW cheap AS SELECT id FROM prices WHERE price < 50;
CREATE DEFINER = clerk TRIGGER doubled BEFORE INSERT ON prices FOR EACH ROW SET NEW.price = NEW.price * 2;
CREATE DEFINER = clerk EVENT nightly ON SCHEDULE EVERY 1 DAY STARTS '2020-01-01' DISABLE DO DELETE FROM prices;
DELIMITER //
CREATE DEFINER = clerk PROCEDURE count_orders() BEGIN
  -- A comment is part of the routine.
  SELECT COUNT(*) FROM orders;
END//
DELIMITER ;
GRANT SELECT ON shop.* TO readers;
GRANT SELECT, UPDATE (price) ON prices TO clerk;
GRANT EXECUTE ON PROCEDURE count_orders TO `o'brien ü`@`10.%`;
GRANT SELECT ON cheap TO PUBLIC;

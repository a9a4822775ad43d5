CREATE KEYSPACE blog WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};
CREATE TYPE blog.place (town text, height double);
CREATE TABLE blog.posts (user text, n int, title text, f float, d double, price decimal, big varint, scores list<double>, tags set<text>,
  notes map<int, text>, place frozen<place>, image blob, at timestamp, PRIMARY KEY (user, n));
INSERT INTO blog.posts (user, n, title) VALUES ('text', 1, 'Tea, "black"');
INSERT INTO blog.posts (user, n, title) VALUES ('text', 2, 'C:\new\temp');
INSERT INTO blog.posts (user, n, title) VALUES ('text', 3, '\\server\share, "a\"\');
INSERT INTO blog.posts (user, n, title) VALUES ('text', 4, blobAsText(0x74776f0a6c696e6573));
INSERT INTO blog.posts (user, n, title) VALUES ('text', 5, 'two\nlines');
INSERT INTO blog.posts (user, n, title) VALUES ('text', 6, blobAsText(0x610d0a6209630064));
INSERT INTO blog.posts (user, n, title) VALUES ('text', 7, '  Zürich 🍵 ');
INSERT INTO blog.posts (user, n, title) VALUES ('text', 8, '');
INSERT INTO blog.posts (user, n) VALUES ('text', 9);
INSERT INTO blog.posts (user, n, title) VALUES ('path\', 1, '\\server\share');
INSERT INTO blog.posts (user, n, title) VALUES ('path\', 2, 'a\\b');
INSERT INTO blog.posts (user, n, title) VALUES ('CORP\ann "A"', 1, 'null');
INSERT INTO blog.posts (user, n, f, d) VALUES ('number', 1, 123456.75, 1767225600123);
INSERT INTO blog.posts (user, n, f, d) VALUES ('number', 2, 0.1, 0.30000000000000004);
INSERT INTO blog.posts (user, n, f, d) VALUES ('number', 3, 3.4028235e38, 1.7976931348623157e308);
INSERT INTO blog.posts (user, n, f, d) VALUES ('number', 4, 1.4e-45, 4.9e-324);
INSERT INTO blog.posts (user, n, f, d) VALUES ('number', 5, NaN, -Infinity);
INSERT INTO blog.posts (user, n, price, big) VALUES ('number', 6, 12345678901234567890.123456789010, -123456789012345678901234567890);
INSERT INTO blog.posts (user, n, scores, tags, notes) VALUES ('collection', 1, [1767225600123, 0.30000000000000004], {'a"b', 'c\d', 'it''s, e'},
  {1: blobAsText(0x780a79), 2: 'x\ny'});
INSERT INTO blog.posts (user, n, place, image, at) VALUES ('collection', 2, {town: 'a\"b', height: 123456.789012345}, 0x00ff, '2026-05-01 10:00:00.123+0000');
INSERT INTO blog.posts (user, n, title) VALUES ('ttl', 1, 'soon') USING TTL 864000;

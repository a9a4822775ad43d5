"""A reader can try the samples of the README, the manual and the libraries' READMEs in any order on one playground."""

import collections
import re
import unittest

import manual
from cases_manual import release_only
from harness import Workspace

LIBRARIES = ["clients/%s/README.md" % name for name in ("python", "node", "go")]
MANUAL = ["docs/%s.md" % name for name in ("getting_started", "clients", "consistency", "data_model", "crdt", "linearizable_tables", "change_feed",
                                           "recipes", "import_export", "migration")]
PAGES = ["README.md", *MANUAL, *LIBRARIES]
# The commands to skip. They start, kill or inspect nodes, or need an ID from an earlier error, and cases_manual.py runs them.
LEFT_OUT = dict.fromkeys((r"\. ", "kill", "ashlard", "ashlar status", "ashlar settle"), lambda _: None)


def tables_in_prose(name):
    """Returns the commands for creating tables that a page gives in its prose."""
    return re.findall(r"`(ashlar table create [a-z][^`]*)`", manual.page(name))


@release_only
class Samples(unittest.TestCase):
    long = True

    def test_pages_that_name_the_same_table_create_it_in_the_same_way(self):
        commands = collections.defaultdict(set)
        for name in PAGES:
            for command in re.findall(r"ashlar table create [a-z][^`\n]*", manual.page(name)):
                commands[command.split()[3]].add(command)
        self.assertIn("sessions", commands)
        self.assertEqual([found for found in commands.values() if len(found) > 1], [])

    def follow(self, pages):
        with Workspace() as workspace, manual.Playground(workspace) as terminal:
            created = set()
            for name in pages:
                for command in sorted(set(tables_in_prose(name)) - created):
                    terminal.check(command)
                    created.add(command)
                # Run the TypeScript samples as JavaScript, which only requires removing one type argument.
                ran = terminal.follow(manual.page(name), {"```ts": "```js", "<string[]>": "", "ttl=60": "ttl=3600"}, LEFT_OUT)
                self.assertTrue(ran or name in LIBRARIES[1:], name)

    # Together, the next two cases run each page both before and after every other page.

    def test_the_samples_work_from_the_first_page_to_the_last(self):
        self.follow(PAGES)

    def test_the_samples_work_from_the_last_page_to_the_first(self):
        self.follow(reversed(PAGES))

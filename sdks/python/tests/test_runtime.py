"""The variables that the agent of a program gets."""

import os
import unittest
from unittest import mock

from myelin import _runtime


class NodeOptions(unittest.TestCase):
    def test_only_the_options_of_the_cryptography_stay(self):
        for written, kept in [
            ("--enable-fips --openssl-config=/a.cnf", "--enable-fips --openssl-config=/a.cnf"),
            ('-r x.js --openssl-config "/a b.cnf" --force_fips', '--openssl-config="/a b.cnf" --force_fips'),
            ('--require "x --enable-fips" --inspect', None),
        ]:
            with self.subTest(written), mock.patch.dict(os.environ, NODE_OPTIONS=written):
                self.assertEqual(_runtime.environment().get("NODE_OPTIONS"), kept)

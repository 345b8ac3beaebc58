#!/bin/sh
# Debian has Ganglia's pages as they were written for PHP 7, beside PHP 8. See also php8.php.
set -eu
cd /usr/share/ganglia-webfrontend
sed -i 's/\(function ganglia_api_error_handler *(.*\$context\))/\1 = null)/' lib/common_api.php
sed -i 's/, \$SKIP_GMETAD_CONTEXTS)/, (array) $SKIP_GMETAD_CONTEXTS)/' ganglia.php get_ganglia.php
sed -i 's/call_user_func_array(\$funcCompiler, \$params)/call_user_func_array($funcCompiler, array_values($params))/' dwoo/Dwoo/Compiler.php
# Tables of old time zones, 210 MiB, which no page reads.
rm -rf /usr/share/javascript/moment-timezone/data

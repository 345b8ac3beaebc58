<?php
// What Ganglia's pages use and PHP 8 no longer has.
define('LOCALTIME', 'LOCALTIME');

function each(&$array)
{
	$key = key($array);
	if ($key === null) {
		return false;
	}
	$value = current($array);
	next($array);
	return [1 => $value, 'value' => $value, 0 => $key, 'key' => $key];
}

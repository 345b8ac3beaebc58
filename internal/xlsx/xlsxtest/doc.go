// Package xlsxtest writes small workbooks for tests.
//
//	[Row] ──▶ [Sheet] ──▶ [Workbook] ──▶ the bytes of a file
package xlsxtest

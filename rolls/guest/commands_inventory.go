package guest

import (
	"encoding/json"
	"fmt"
	"os"
	"strings"

	"vcn/rolls/guest/inventory"
	"vcn/rolls/guest/node"
)

func reportInventory(n node.Node, _ []string) error {
	report, err := inventory.Report(n)
	if err != nil {
		return err
	}
	return json.NewEncoder(os.Stdout).Encode(report)
}

func listAdditions(n node.Node, _ []string) error {
	report, err := inventory.List(n)
	for _, a := range report.Additions {
		fmt.Println(strings.TrimSpace(fmt.Sprintf("%-8s %s %s", a.Kind, a.Name, a.Version)))
	}
	return err
}
